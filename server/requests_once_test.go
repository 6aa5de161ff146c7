package server

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// reserves starts the run "r", whose one request has a short timeout.
func (n *linked) reserves(retry workflows.Retry) {
	n.Helper()
	request := workflows.NewRequest[map[string]string, int](reserve, workflows.RequestOptions{Stream: "orders", Timeout: time.Second, Retry: retry})
	order := workflows.Define("order", 1, func(ctx workflows.Context, name string) (int, error) {
		return request.Do(ctx, map[string]string{"name": name})
	})
	runner := must[*workflows.Runner](n.T)(workflows.NewRunner(workflows.Config{}, order))
	ctx, cancel := context.WithCancel(n.ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = runner.Run(ctx, n.Client) }) // the start shows that it runs
	n.Cleanup(func() { cancel(); running.Wait() })
	await(n.ctx, n.T, "the start", func() bool {
		_, err := order.Start(n.ctx, n.Client, "ann", workflows.StartOptions{ID: "r"})
		return err == nil
	})
}

func (n *linked) runIs(status workflows.Status) {
	n.Helper()
	await(n.ctx, n.T, "a run that is "+string(status), func() bool {
		return must[client.Run](n.T)(n.Client.Run(n.ctx, client.RunID{ID: "r"}, client.Linearizable)).Status == status
	})
}

// handlesLate runs a handler whose deliveries wait until goOn is called. Its response is 7.
func (n *linked) handlesLate() (begun <-chan managers.Delivery, goOn func()) {
	deliveries, gate := make(chan managers.Delivery, 1000), make(chan struct{})
	n.handles("7", reserve, func(_ context.Context, d managers.Delivery) error {
		deliveries <- d
		<-gate
		return nil
	})
	goOn = sync.OnceFunc(func() { close(gate) })
	n.Cleanup(goOn)
	return deliveries, goOn
}

// atHomeAndOverALink runs a test with one cluster, and with two.
func atHomeAndOverALink(t *testing.T, test func(t *testing.T, shop, bank *linked)) {
	t.Run("at home", func(t *testing.T) {
		t.Parallel()
		n := newLinked(t, single(t))
		test(t, n, n)
	})
	t.Run("over a link", func(t *testing.T) {
		t.Parallel()
		c := clusters(t, 2)
		c[0].link("l", c[1], client.LinkConfig{Ask: stock})
		c[0].members("edri.ask.l", 1)
		test(t, c[0], c[1])
	})
}

func TestALateAnswerToARunsRequestHasOneEffect(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	atHomeAndOverALink(t, func(t *testing.T, shop, bank *linked) {
		begun, goOn := bank.handlesLate()
		shop.reserves(workflows.Retry{Attempts: 100, Initial: time.Millisecond})
		first, second := <-begun, <-begun
		if first.Position == second.Position || first.EffectID() != second.EffectID() {
			t.Errorf("the attempts are %+v and %+v", first, second)
		}
		goOn()
		shop.runIs(workflows.Completed)
		await(bank.ctx, t, "the end of all attempts", func() bool {
			s := must[client.SubscriptionInfo](t)(bank.Subscription(bank.ctx, reserve, client.Linearizable))
			return s.Pending+s.Dead == 0
		})
		haveEffects(t, []*linked{bank}, "ann")
	})
}

func TestAnObserverOfARunsRequestHasOneEffect(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := newLinked(t, single(t))
	var attempts atomic.Int32
	m := must[*managers.Manager](t)(managers.New("observer", managers.Config{Concurrency: 1}))
	managers.Handle(m, reserve, func(_ context.Context, d managers.Delivery) (effects managers.Effects, _ error) {
		attempts.Add(1)
		effects.Emit("done", "done", d.Data)
		return effects, nil
	})
	ctx, cancel := context.WithCancel(n.ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = m.Run(ctx, n.Client) }) // members shows that it runs
	t.Cleanup(func() { cancel(); running.Wait() })
	n.members("observer", 1)
	n.reserves(workflows.Retry{Attempts: 100, Initial: time.Millisecond})
	await(n.ctx, t, "the end of three attempts", func() bool {
		return attempts.Load() >= 3 && must[client.SubscriptionInfo](t)(n.Subscription(n.ctx, "observer", client.Linearizable)).Pending == 0
	})
	haveEffects(t, []*linked{n}, "ann")
}

func TestARetriedRunGetsTheLateAnswerToItsRequest(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	atHomeAndOverALink(t, func(t *testing.T, shop, bank *linked) {
		begun, goOn := bank.handlesLate()
		retry := func() {
			must[client.RunID](t)(shop.RetryFailedRun(shop.ctx, client.RunID{ID: "r"}, "", ""))
		}
		shop.reserves(workflows.Retry{Attempts: 1})
		shop.runIs(workflows.Failed)
		for len(begun) == 0 { // a slow machine has missed the deadline
			retry()
			shop.runIs(workflows.Failed)
		}
		goOn()
		await(bank.ctx, t, "the late answer", func() bool { return len(effects(bank)) > 0 })
		delivered := len(begun)
		await(shop.ctx, t, "a retry that completes", func() bool {
			retry()
			return must[client.RunOutcome](t)(shop.WaitRun(shop.ctx, client.RunID{ID: "r"})).Status == workflows.Completed
		})
		if len(begun) != delivered {
			t.Error("the handler got the request again")
		}
		haveEffects(t, []*linked{bank}, "ann")
	})
}

func TestAnIdempotencyKeyCrossesALink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 2)
	shop, hq := c[0], c[1]
	hq.handles("hq", reserve, nil)
	shop.link("hq", hq, client.LinkConfig{Ask: stock})
	shop.members("edri.ask.hq", 1)
	backup := shop.backup()
	call := func(name string) (event.Recorded, error) {
		e := requestOf(reserve, name)
		e.ID = ""
		return shop.Call(shop.ctx, name, e, client.CallOptions{Timeout: time.Minute, Once: &client.Once{Key: name}})
	}
	must[event.Recorded](t)(call("ann"))
	must[event.Recorded](t)(call("purged"))
	must[int](t)(hq.PurgeStreams(hq.ctx, "purged"))
	shop.ok(shop.stop())
	shop = restored(t, backup, "127.0.0.1:0")
	must[client.Link](t)(shop.ResumeLink(shop.ctx, "hq"))

	for _, name := range []string{"bob", "ann"} {
		if r := must[event.Recorded](t)(call(name)); string(r.Data) != "hq" {
			t.Errorf("%s gets %q", name, r.Data)
		}
	}
	var problem *client.Problem
	if _, err := call("purged"); !errors.As(err, &problem) || problem.Type != event.ProblemGone {
		t.Errorf("the repeat of a purged request: %v", err)
	}
	haveEffects(t, []*linked{hq}, "ann", "bob", "purged")
}

func TestRequestsFollowThePrefixesOfALink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for subscription, config := range map[string]client.LinkConfig{"edri.ask.l": {Ask: stock}, "edri.answer.stock.*": {Answer: stock}} {
		t.Run(subscription, func(t *testing.T) {
			t.Parallel()
			c := clusters(t, 2)
			config.StreamPrefix, config.Prefix = "public/", "shop/"
			c[0].link("l", c[1], config)
			asking, answering := c[0], c[1]
			if config.Ask == nil {
				asking, answering = answering, asking
			}
			answering.handles("far", reserve, nil)
			asking.members(subscription, 1)
			asking.hasNoResponder(reserve, "private")
			must[event.Recorded](t)(asking.Call(asking.ctx, "public/1", requestOf(reserve, "public"), client.CallOptions{}))
			if got := answering.events(client.Query{Type: reserve}); len(got) != 1 || got[0].Stream != "shop/public/1" {
				t.Errorf("the other side has %+v", got)
			}
		})
	}
}

func TestPurgingARequestTakesItsResponseAndReason(t *testing.T) {
	t.Parallel()
	n := newLinked(t, single(t))
	n.handles("secret", reserve, func(_ context.Context, d managers.Delivery) error {
		if strings.HasSuffix(d.Stream, "fails") {
			return managers.Reject(errors.New("secret"))
		}
		return nil
	})
	responses := event.Filter{Exact: map[string]string{"type": reserve + ".response"}}
	must[client.SubscriptionInfo](t)(n.CreateSubscription(n.ctx, event.Subscription{Name: "slow", Filter: responses}, managers.Start{Now: true}))
	call := func(stream string) error {
		_, err := n.CallOutcome(n.ctx, stream, requestOf(reserve, stream), client.CallOptions{Once: &client.Once{Key: stream}})
		return err
	}
	secrets := func() (count int) {
		for _, e := range n.events(client.Query{}) {
			count += strings.Count(string(e.Data), "secret")
		}
		return count
	}
	n.ok(errors.Join(call("ann/works"), call("bob/works"), call("ann/fails"), call("bob/fails")))
	unanswered := must[event.Position](t)(n.Send(n.ctx, "ann/waits", requestOf("other", "q"), client.CallOptions{Timeout: time.Millisecond}))
	before := secrets()
	must[int](t)(n.PurgeStreams(n.ctx, "ann/"))
	if after := secrets(); before != 6 || after != 3 {
		t.Errorf("%d of %d responses and reasons are left, want 3 of 6", after, before)
	}
	if told := n.events(client.Query{Stream: "dead/slow"}); len(told) != 1 || !strings.Contains(string(told[0].Data), `"events":1`) {
		t.Errorf("the subscription that has lost a response is told %+v", told)
	}
	n.ok(errors.Join(call("bob/works"), call("bob/fails")))
	codeIs(t, "the repeat of an answered request", call("ann/works"), event.CodeCompacted)
	_, err := n.Attach(n.ctx, unanswered)
	codeIs(t, "a purged request without a response", err, event.CodeCompacted)
}

func TestARequestsIDNeverNamesAnotherAfterARestore(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := newLinked(t, fixed(t))
	c := must[*client.Client](t)(client.New(client.Config{Servers: []string{n.URL()}}))
	t.Cleanup(func() { _ = c.Close() })
	anHour := client.CallOptions{Timeout: time.Hour}
	kept := must[client.RequestID](t)(c.SendID(n.ctx, "s", requestOf(reserve, "kept"), anHour))
	backup := n.backup()
	n.put("s:t:1", "s:t:2", "s:t:3")
	ann := must[event.Position](t)(c.Send(n.ctx, "s", requestOf(reserve, "ann"), anHour))
	n.ok(n.stop())
	n = restored(t, backup, n.cfg.Listen)
	var bob client.RequestID
	for bob.Position < ann {
		bob = must[client.RequestID](t)(n.SendID(n.ctx, "s", requestOf(reserve, ""), anHour))
	}

	_, err := c.Attach(n.ctx, ann)
	codeIs(t, "the sender attaches by position", err, event.CodeEpochChanged)
	_, err = n.AttachID(n.ctx, must[client.RequestID](t)(client.ParseRequestID(ann.String())))
	codeIs(t, "another program attaches by id", err, event.CodeEpochChanged)
	for _, id := range []client.RequestID{kept, bob} {
		must[client.Outcome](t)(c.RequestOutcomeID(n.ctx, must[client.RequestID](t)(client.ParseRequestID(id.String()))))
	}
	if bob.Position != ann || !strings.Contains(bob.String(), "@") || strings.Contains(kept.String(), "@") {
		t.Errorf("the ids are %v, %v and %v", kept, ann, bob)
	}
}
