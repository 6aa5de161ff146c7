package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/server/internal/metrics"
	"github.com/edri-io/edri/workflows"
)

// shows waits until a text is as wanted.
func (g *gate) shows(want string, text func() (string, error)) {
	g.Helper()
	for got, err := text(); got != want; got, err = text() {
		select {
		case <-g.ctx.Done():
			g.Fatalf("got\n%s\n%v\nwant\n%s", got, err, want)
		case <-time.After(10 * time.Millisecond):
		}
	}
}

func (g *gate) fine(errs ...error) {
	g.Helper()
	if err := errors.Join(errs...); err != nil {
		g.Fatal(err)
	}
}

// background runs f until the test ends.
func (g *gate) background(f func(context.Context) error) {
	ctx, cancel := context.WithCancel(g.ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = f(ctx) })
	g.Cleanup(func() { cancel(); running.Wait() })
}

func (g *gate) put(stream, typ, id string) event.Position {
	g.Helper()
	r, err := g.admin.Append(g.ctx, stream, event.ExpectAny, event.Event{ID: id, Source: "/shop", Type: typ, Subject: id, DataContentType: "application/json", Data: []byte("1")})
	g.fine(err)
	return r.Position
}

// storyText is a story's tree, with the lines of each level sorted: their order depends on who was first.
func storyText(ctx context.Context, c *client.Client, p event.Position) (string, error) {
	s, err := c.Story(ctx, p, client.Linearizable)
	if err != nil {
		return "", err
	}
	var text func(l *explain.StoryLine, indent string) string
	text = func(l *explain.StoryLine, indent string) string {
		var below []string
		for _, child := range l.Children {
			below = append(below, text(child, indent+"  "))
		}
		slices.Sort(below)
		return indent + explain.Gist(strings.Join(strings.Fields(l.Title+" "+l.State+" "+l.Note), " ")) + "\n" + strings.Join(below, "")
	}
	return text(explain.TellStory(s, p, false), ""), nil
}

func TestAStoryFollowsDeliveriesRunsAndRequests(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	await(g.ctx, t, "the first interval of the rates", func() bool {
		g.rates.mu.Lock()
		defer g.rates.mu.Unlock()
		return !g.rates.last.at.IsZero()
	})
	reserve := workflows.NewStep("reserve", func(ctx context.Context, _ int) (int, error) {
		workflows.Effects(ctx).Emit("stock", "stock.reserved", 1)
		return 1, nil
	})
	pack := workflows.Define("pack", 1, func(ctx workflows.Context, _ int) (int, error) {
		return workflows.NewRequest[int, int]("label.asked").Do(ctx, 1)
	})
	fulfil := workflows.Define("fulfil", 1, func(ctx workflows.Context, _ int) (int, error) {
		if _, err := reserve.Do(ctx, 1); err != nil {
			return 0, err
		}
		return workflows.StartChildNamed[int](ctx, "pack", 1, workflows.ChildOptions{}).Get(ctx)
	})
	runner, err := workflows.NewRunner(workflows.Config{}, fulfil, pack)
	g.fine(err)
	g.background(func(ctx context.Context) error { return runner.Run(ctx, g.admin) })
	_, err = g.admin.CreateBucket(g.ctx, "counts", client.BucketConfig{})
	g.fine(err)
	desk, err := managers.New("desk", managers.Config{})
	g.fine(err)
	managers.Handle(desk, "order.placed", func(context.Context, int) (managers.Effects, error) {
		return managers.Emit("mail", "mail.sent", 1), nil
	})
	managers.Handle(desk, "mail.sent", func(context.Context, int) (managers.Effects, error) {
		return managers.Effects{}, managers.Reject(errors.New("no such address"))
	})
	managers.Handle(desk, "stock.reserved", func(context.Context, int) (e managers.Effects, _ error) {
		e.Put("counts", "lamp", 1)
		return e, nil
	})
	managers.Handle(desk, "label.asked", func(context.Context, int) (e managers.Effects, _ error) {
		e.Respond(1)
		return e, nil
	})
	g.background(func(ctx context.Context) error { return desk.Run(ctx, g.admin) })
	g.shows("2 1", func() (string, error) {
		list, err := g.admin.Definitions(g.ctx)
		s, _ := g.admin.Subscription(g.ctx, "desk", client.Linearizable)
		return fmt.Sprint(len(list), s.Members), err
	})
	placed := event.Filter{Exact: map[string]string{"type": "order.placed"}}
	g.fine(g.admin.Subscribe(g.ctx, event.Subscription{Name: "index", Filter: placed}, managers.Start{Now: true}),
		g.admin.Subscribe(g.ctx, event.Subscription{Name: "starts", Filter: placed, Target: &event.Target{StartWorkflow: "fulfil", RunID: "subject"}}, managers.Start{Now: true}))
	order := g.put("order/1", "order.placed", "o")

	g.shows(`order.placed by token/admin
  mail.sent by subscription desk
    edri.deadletter by token/admin
    subscription desk dead letter gave up after # attempt: no such address
  run fulfil # completed started
    child pack started in run #
      run pack # completed started
        request label.asked sent in run #
          label.asked request by token/admin
            label.asked.response response by subscription desk
    step reserve completed in run #
      stock.reserved by token/admin
        put key counts/lamp by token/admin
  subscription index waiting
`, func() (string, error) {
		text, err := storyText(g.ctx, g.admin, order)
		return strings.Replace(text, "waiting # positions behind", "waiting", 1), err
	})
	for e, err := range g.admin.Read(g.ctx, client.Query{Type: "label.asked.response"}) {
		s, failed := g.admin.Story(g.ctx, e.Position, client.Linearizable)
		if g.fine(err, failed); s.Events[0].Position != order {
			t.Errorf("the causes of the response are %+v", s.Events)
		}
	}

	g.fine(g.admin.SetRole(g.ctx, client.Role{Name: "narrow", Grants: []client.Grant{
		{May: []string{"read"}, Names: map[string][]string{"streams": {"order/*", "mail", "stock"}, "workflows": {"pack"}}},
	}}))
	g.bind("narrow", "narrow")
	narrow := g.as("narrow")
	g.shows("order.placed by token/admin\n  mail.sent by token/admin\n", func() (string, error) { return storyText(g.ctx, narrow, order) })
	g.shows("{[{pack completed false 1}] true}", func() (string, error) {
		counts, err := narrow.CountRuns(g.ctx)
		return fmt.Sprint(counts), err
	})

	g.shows("5 deliveries, 1 dead, 2 runs", func() (string, error) {
		g.rates.add(g.totals(), metrics.CommitP99())
		samples, err := g.admin.Rates(g.ctx)
		var deliveries, dead, runs uint64
		for _, s := range samples {
			deliveries, dead, runs = deliveries+s.Deliveries, dead+s.DeadLetters, runs+s.RunsCompleted
		}
		return fmt.Sprintf("%d deliveries, %d dead, %d runs", deliveries, dead, runs), err
	})
}

func TestRatesKeepAnHourAndLeaveOutTimesWithoutReadiness(t *testing.T) {
	t.Parallel()
	var r rates
	at := func(i int) totals { return totals{at: time.Unix(int64(10*i), 0), events: uint64(7 * i)} }
	for i := 1; i <= 400; i++ {
		r.add(at(i), 0)
	}
	r.begin(totals{})
	r.add(at(450), 0) // it has caught up meanwhile
	r.add(at(451), time.Millisecond)
	r.add(at(450), 0) // too late
	list := r.list()
	first, last := list[0], list[len(list)-1]
	if len(list) != 310 || first.End != at(92).at.UnixNano() || last.Events != 7 || last.Interval != int64(10*time.Second) || last.CommitP99 != 1e6 {
		t.Errorf("%d samples, from %v to %v", len(list), first, last)
	}
}

func TestCallersLearnWhoTheyAre(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("nobody")
	g.bind("oncall", access.OnCall)
	for name, want := range map[string]string{
		"nobody": "token/nobody [] false false false", "oncall": "token/oncall [oncall] true false false", "admin": "token/admin [admin] true true true",
	} {
		u, err := explain.WhoAmI(g.ctx, g.as(name))
		g.fine(err)
		if got := fmt.Sprint(u.Principal, " ", u.Roles, u.May("control", "subscriptions", "s"), u.May("read", "streams", "kv/b"), u.MaySome("append", "streams")); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if _, err := g.as("").Identity(g.ctx); event.CodeOf(err) != event.CodeUnauthenticated {
		t.Errorf("anonymous gets %v", err)
	}
}

func TestAPendingEventIsRetriedNowOrSkipped(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.fine(g.admin.Subscribe(g.ctx, event.Subscription{Name: "s", Stream: "a", OrderingKey: event.OrderByStream, Backoff: []time.Duration{time.Hour}}, managers.Start{Now: true}))
	failing, hanging, last := g.put("a", "t", "failing"), g.put("a", "t", "hanging"), g.put("a", "t", "last")
	var hangs atomic.Bool
	g.background(func(ctx context.Context) error {
		return g.admin.Consume(ctx, "s", managers.Consumer{Concurrency: 1, Handle: func(ctx context.Context, d managers.Delivery) managers.Settlement {
			switch d.Position {
			case failing:
				return managers.Settlement{Verb: managers.Nak, Reason: fmt.Sprint("attempt ", d.Attempt)}
			case hanging:
				hangs.Store(true)
				<-ctx.Done()
			}
			return managers.Settlement{Effects: managers.Effects{Appends: []managers.Append{{Stream: "done", Expected: event.ExpectAny, Event: event.Event{ID: d.ID, Source: "/done", Type: "done"}}}}}
		}})
	})
	lastError := func() (string, error) {
		s, err := g.admin.Subscription(g.ctx, "s", client.Linearizable)
		return explain.SubscriptionError(s), err
	}
	g.shows(fmt.Sprintf("position %d failed: attempt 1", failing), lastError)
	g.fine(g.admin.RetryPending(g.ctx, "s", failing))
	g.shows(fmt.Sprintf("position %d failed: attempt 2", failing), lastError)

	g.fine(g.admin.SetRole(g.ctx, client.Role{Name: "maker", Grants: []client.Grant{{May: []string{"define"}, Names: map[string][]string{"subscriptions": {"s"}}}}}))
	g.bind("maker", "maker")
	if s, err := g.as("maker").Subscription(g.ctx, "s", client.Linearizable); err != nil || s.LastFailure.Reason != "" {
		t.Errorf("a caller who may not read gets %+v, %v", s.LastFailure, err)
	}

	g.fine(g.admin.SkipPending(g.ctx, "s", failing, "a test"))
	if err := g.admin.SkipPending(g.ctx, "s", failing, "a test"); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("a second skip gives %v", err)
	}
	g.shows("true check_failed", func() (string, error) {
		return fmt.Sprint(hangs.Load(), " ", event.CodeOf(g.admin.RetryPending(g.ctx, "s", hanging))), nil
	})
	g.fine(g.admin.SkipPending(g.ctx, "s", hanging, "it hangs"))
	const skipped = "%[1]d:edri.subscription.skipped %[1]d:edri.control.skipped "
	g.shows(fmt.Sprintf(skipped, failing)+fmt.Sprintf(skipped, hanging)+fmt.Sprintf("%d:done ", last), func() (text string, _ error) {
		for e, err := range g.admin.Read(g.ctx, client.Query{From: last + 1}) {
			if err != nil {
				return "", err
			}
			if e.Cause != 0 {
				text += fmt.Sprintf("%d:%s ", e.Cause, e.Type)
			}
		}
		return text, nil
	})
}

func TestAStoryBeginsAtAScheduleAndCrossesALink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	site, hub := newLinked(t, single(t)), newLinked(t, single(t))
	site.link("hub", hub, client.LinkConfig{Send: []string{"day.ended"}, Receive: []string{"done"}})
	m := must[*managers.Manager](t)(managers.New("closer", managers.Config{}))
	managers.Handle(m, "day.ended", func(context.Context, managers.Delivery) (managers.Effects, error) {
		return managers.Emit("books", "books.closed", 1), nil
	})
	managers.Handle(m, "books.closed", func(context.Context, managers.Delivery) (managers.Effects, error) {
		return managers.Emit("books", "done", 1), nil
	})
	g := &gate{T: t, ctx: site.ctx}
	g.background(func(ctx context.Context) error { return m.Run(ctx, hub.Client) })
	hub.members("closer", 1)
	site.is("hub", client.LinkConnected, "")
	spec := client.ScheduleSpec{At: time.Now().Add(200 * time.Hour), Action: client.ScheduleAction{Stream: "days", Event: event.Event{Type: "day.ended"}}}
	must[client.Schedule](t)(site.CreateSchedule(site.ctx, "nightly", spec))
	fire, err := site.Trigger(site.ctx, "nightly")
	site.ok(err)
	g.shows("day.ended by schedule nightly\n  done over a link, from #\n", func() (string, error) { return storyText(g.ctx, site.Client, fire.Position) })
	g.shows("day.ended over a link, from #\n  books.closed by subscription closer\n    done by subscription closer\n", func() (string, error) {
		return storyText(g.ctx, hub.Client, hub.events(client.Query{Type: "done"})[0].Position)
	})
}
