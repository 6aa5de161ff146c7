package browser

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// operator uses the console of one node, and checks its words by the API.
type operator struct {
	*consoleCluster
	t   *testing.T
	ctx context.Context
	tab *consoleTab
}

// TestConsoleSaysWhatHasHappened shares one node and one browser among its cases. Each case also runs alone.
func TestConsoleSaysWhatHasHappened(t *testing.T) {
	t.Parallel()
	tab := openConsole(t, "")
	c := startConsoleNodes(t, 1)
	tab.serve(c.leader(t).URL())
	serveBookings(t, c.client)
	for _, test := range []struct {
		name string
		run  func(operator)
	}{
		{"an empty cluster offers a new key", operator.createFirstKey},
		{"shown values can be typed back", operator.typeBack},
		{"find finds events", operator.findEvents},
		{"dialogs show limits and owed work", operator.readDialogs},
		{"errors are sentences", operator.readErrors},
		{"other input is another action", operator.correctInput},
		{"runs are counted as changed", operator.countRuns},
		{"groups of dead letters are whole", operator.redriveGroup},
		{"a reason goes with its event", operator.purgeReason},
		{"versions and steps show their waits", operator.seeWaits},
		{"an alarm shows on the pages of its subscription", operator.seeAlarm},
		{"the same signal arrives once after a restart", operator.repeatSignal},
	} {
		t.Run(test.name, func(t *testing.T) {
			defer tab.in(t)()
			test.run(operator{c, t, t.Context(), tab})
			tab.checkFaults()
		})
	}
}

// serveBookings runs the workflow booking. It owes a refund, and collects the signals "guest" until one says "end". Its
// update "seats" refuses 0.
func serveBookings(t *testing.T, c *client.Client) {
	nothing := func(context.Context, string) (string, error) { return "", nil }
	refund := workflows.NewStep("refund", nothing)
	printer := workflows.NewStep("print", nothing, workflows.StepOptions{Queue: workflows.NewQueue("printer", workflows.Limits{AtOnce: 3})})
	booking := workflows.Define("booking", 1, func(ctx workflows.Context, _ any) (guests []string, _ error) {
		workflows.HandleUpdate(ctx, "seats", func(_ workflows.Context, n int) (string, error) {
			if n == 0 {
				return "", errors.New("too few seats")
			}
			return fmt.Sprint(n, " seats"), nil
		}, nil)
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := refund.Do(ctx, "")
			return err
		})
		for {
			guest, err := workflows.NewSignal[string]("guest").Receive(ctx)
			if err != nil || guest == "end" {
				return guests, err
			}
			guests = append(guests, guest)
		}
	})
	ticket := workflows.Define("ticket", 1, func(ctx workflows.Context, _ any) (string, error) { return printer.Do(ctx, "") })
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, booking, ticket)
	must(t, err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), c) }) // it ends with the test
	t.Cleanup(worker.Wait)
	await(t, "the workflows are defined", func() bool {
		list, _ := c.Definitions(t.Context())
		return len(list) == 2
	})
}

func (o operator) says(got, want string) {
	o.t.Helper()
	if !strings.Contains(got, want) {
		o.t.Fatalf("the console says %q, want %q", got, want)
	}
}

func (o operator) start(s workflows.Start) client.RunID {
	o.t.Helper()
	run, _, err := o.client.StartRun(o.ctx, s)
	must(o.t, err)
	return run
}

// book starts a booking, and waits until it takes signals.
func (o operator) book(id string) client.RunID {
	o.t.Helper()
	run := o.start(workflows.Start{Type: "booking", ID: id})
	await(o.t, id+" waits", func() bool {
		r, _ := o.client.Run(o.ctx, run, client.Linearizable)
		return len(r.Signals) > 0
	})
	return run
}

// hasGuests ends a booking, and checks the signals that it has got.
func (o operator) hasGuests(run client.RunID, want string) {
	o.t.Helper()
	must(o.t, o.client.SignalRun(o.ctx, run, workflows.Signal{Name: "guest", Input: []byte(`"end"`)}))
	if r, err := o.client.WaitRun(o.ctx, run); string(r.Result) != want {
		o.t.Errorf("the guests are %s (%v), want %s", r.Result, err, want)
	}
}

// loseAnswer sends an action that takes effect, but whose answer does not arrive. Its dialog stays open.
func (o operator) loseAnswer(action string, pairs ...string) {
	o.t.Helper()
	o.tab.ask(`(fetch => window.fetch = async (address, options) => {
		const response = await fetch(address, options);
		if (!address.includes("/do/")) return response;
		window.fetch = fetch;
		throw new Error("lost");
	})(window.fetch)`)
	o.says(o.tab.act(action, pairs...), "The connection is lost")
}

func (o operator) correctInput() {
	o.tab.visit("events?stream=typos")
	o.loseAnswer("events.append", "type", "price.set", "data", "19")
	o.says(o.tab.confirm("data", "91"), "Appended")
	if events := o.read(o.t, client.Query{Stream: "typos"}); len(events) != 2 || string(events[1].Data) != "91" {
		o.t.Errorf("got the events %v, want 19 and 91", events)
	}

	run := o.book("corrected")
	o.tab.visit("run?id=corrected")
	o.says(o.tab.act("run.update", "name", "seats", "input", "0"), "too few seats")
	o.says(o.tab.confirm("input", "2"), "2 seats")
	o.loseAnswer("run.signal", "input", `"Ana"`)
	o.says(o.tab.confirm("input", `"Anna"`), "has the signal")
	o.hasGuests(run, `["Ana","Anna"]`)
}

func (o operator) repeatSignal() {
	run := o.book("repeated")
	o.tab.visit("run?id=repeated")
	o.loseAnswer("run.signal", "input", `"Ben"`)
	must(o.t, o.leader(o.t).Kill())
	must(o.t, o.nodes.StartAll(o.ctx))
	must(o.t, o.nodes.WaitReady(o.ctx))
	o.says(o.tab.confirm(), "has the signal")
	o.hasGuests(run, `["Ben"]`)
}

func (o operator) countRuns() {
	o.book("counted-1")
	o.book("counted-2")
	must(o.t, o.client.PauseRun(o.ctx, o.book("counted-3"), ""))
	change := func(action, tick string) string {
		o.tab.visit("runs?filter=" + url.QueryEscape(`id prefix "counted-"`))
		o.tab.click(tick)
		return o.tab.act(action)
	}
	o.says(change("runs.resume", "[value^='counted-1/']"), "counted-1 was not changed, because it is not paused.")
	o.says(change("runs.pause", "[value^='counted-2/']"), "Paused counted-2.")
	o.says(change("runs.resume", "[data-all]"), "Resumed 2 runs. 1 did not need it.")
}

// park subscribes to a stream prefix. Its handler makes each event a dead letter, with the event's data as the reason.
func (o operator) park(s event.Subscription) {
	s.StreamPrefix = s.Name + "/"
	_, err := o.client.CreateSubscription(o.ctx, s, managers.Start{Now: true})
	must(o.t, err)
	var member sync.WaitGroup
	member.Go(func() {
		_ = o.client.Consume(o.ctx, s.Name, managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement { // ends with the test
			return managers.Settlement{Verb: managers.Park, Reason: string(d.Data)}
		}})
	})
	o.t.Cleanup(member.Wait)
}

// awaitDead waits for a number of dead letters, and then pauses the subscription, so that redriven events stay pending.
func (o operator) awaitDead(name string, count int) {
	o.t.Helper()
	await(o.t, name+" has its dead letters", func() bool {
		s, _ := o.client.Subscription(o.ctx, name, client.Linearizable)
		return s.Dead == count
	})
	_, err := o.client.PauseSubscription(o.ctx, name, "")
	must(o.t, err)
}

func (o operator) appendMany(stream string, count int, text string) {
	o.t.Helper()
	ops := make([]client.Op, count)
	for i := range ops {
		ops[i] = client.AppendOp(stream, event.ExpectAny, event.Event{Source: "/shop", Type: "note", Data: []byte(text), DataContentType: "text/plain"})
	}
	_, err := o.client.Commit(o.ctx, ops...)
	must(o.t, err)
}

func (o operator) redriveGroup() {
	o.park(event.Subscription{Name: "bills"})
	o.appendMany("bills/1", 51, "no address")
	o.appendMany("bills/1", 60, "no currency")
	o.appendMany("bills/1", 2, "no total")
	o.awaitDead("bills", 113)
	o.tab.visit("subscription?name=bills")
	o.says(o.tab.ask(`[...document.querySelectorAll(".group summary")].map(e => e.textContent)`), "60 no currency,51 no address,2 no total")
	o.tab.click(".group summary")
	o.tab.checkClean("large-group")
	o.says(o.tab.actOn(".group [data-action='dead.redrive-all']"), "Redrove 60 dead letters.")
	if s, err := o.client.Subscription(o.ctx, "bills", client.Linearizable); s.Dead != 53 {
		o.t.Errorf("%d dead letters are left (%v), want 53", s.Dead, err)
	}
}

func (o operator) purgeReason() {
	const email = "ann@example.com"
	o.park(event.Subscription{Name: "mail"})
	o.append(o.t, "mail/ben", "mail.due", `"no mailbox ben@example.com"`)
	purged := o.append(o.t, "mail/ann", "mail.due", `"the server has refused `+email+`"`)
	o.awaitDead("mail", 2)
	o.tab.visit("subscription?name=mail")
	o.tab.awaitText("#dead", email)
	button := o.tab.ask(find(fmt.Sprintf("#dead-%d [data-action='dead.redrive']", purged)) + ".outerHTML")

	o.tab.visit("streams?prefix=mail/ann")
	o.says(o.tab.act("streams.purge", "retype", "mail/ann"), "Purged")
	for _, path := range []string{"", "subscriptions", "events?stream=dead/mail", "subscription?name=mail"} {
		o.tab.visit(path)
		if strings.Contains(o.tab.ask(find("main")+".textContent"), email) {
			o.t.Errorf("the page %q shows the purged address", path)
		}
	}
	o.tab.awaitText("#dead", "ben@example.com")
	if reports := o.read(o.t, client.Query{Stream: "dead/mail", Type: "edri.deadletter"}); len(reports) != 1 || strings.Contains(string(reports[0].Data), email) {
		o.t.Errorf("got the reports %v, want only that of the other event", reports)
	}

	// A page from before the purge still has this button.
	o.tab.ask(`document.body.insertAdjacentHTML("beforeend", ` + quoted(`<p id="stale">`+button+`</p>`) + `)`)
	o.says(o.tab.actOn("#stale button"), "Nothing was changed")
	o.tab.ask(find("#stale") + ".remove()")
	o.says(o.tab.act("dead.redrive-all"), "Redrove 1 dead letter. Left out 1.")
}

func (o operator) seeWaits() {
	must(o.t, o.client.Define(o.ctx, workflows.Definition{Name: "export", Version: 1}))
	o.start(workflows.Start{Type: "export", Version: 1})
	must(o.t, o.client.Define(o.ctx, workflows.Definition{Name: "export", Version: 2}))
	_, err := o.client.SetWorkflowVersion(o.ctx, "export", 2)
	must(o.t, err)
	o.tab.visit("workflows")
	o.tab.awaitText(".workflows", "v1 no worker 1 open")

	must(o.t, o.client.SetQueue(o.ctx, "printer", workflows.Limits{}))
	must(o.t, o.client.PauseQueue(o.ctx, "printer"))
	o.start(workflows.Start{Type: "ticket", ID: "queued"})
	o.tab.visit("run?id=queued")
	o.tab.awaitText("#item-1 .pill", "queued")
}

func (o operator) seeAlarm() {
	o.park(event.Subscription{Name: "stock", OrderingKey: event.OrderByStream, OnDead: event.OnDeadHold, MaxPending: 10})
	for range 6 {
		o.append(o.t, "stock/lamp", "stock.counted", `"no such shelf"`)
	}
	o.tab.visit("")
	o.tab.await(find("#concerns li:has(.dot.bad) a[href$='name=stock']"))
	o.tab.visit("subscriptions?prefix=stock")
	o.tab.awaitText("tbody .pill.bad", "alarm")
	o.tab.visit("subscription?name=stock")
	o.tab.awaitText("header .pill.bad", "alarm")
	o.tab.awaitText(".alarm.bad", "holds back 5 events")
}
