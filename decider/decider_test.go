package decider_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

func TestAScenarioNeedsNoNode(t *testing.T) {
	events, err := newAccounts().Given(deposited{50}, withdrawn{20}).When(withdraw{30})
	if err != nil || !slices.Equal(events, []any{withdrawn{30}}) {
		t.Errorf("got %v, %v", events, err)
	}
	if _, err := newAccounts().Given(deposited{50}, withdrawn{20}).When(withdraw{31}); err != errTooLittle {
		t.Errorf("got %v, want the refusal", err)
	}
}

func TestAScenarioFindsWhatCouldNotBeStored(t *testing.T) {
	type hidden struct{ count int }
	counters := decider.Decider[hidden, int, deposited]{
		Events:    []schema.Type{schema.Notification[deposited]("deposited")},
		Evolve:    func(h hidden, _ deposited) hidden { return hidden{h.count + 1} },
		Decide:    func(hidden, int) ([]deposited, error) { return nil, nil },
		Snapshots: "counters",
	}
	_, lossy := counters.Given(deposited{1}).When(0)
	counters.Events = append(counters.Events, schema.Notification[deposited]("deposited.v2"))
	_, shared := counters.Given().When(0)
	counters.Events[1] = schema.Notification[withdrawn]("withdrawn")
	_, foreign := counters.Given().When(0)
	_, unlisted := newAccounts().Given(hidden{}).When(0)
	for want, err := range map[string]error{"snapshot": lossy, "shares": shared, "is not a": foreign, "add it to Events": unlisted} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestACommandIsDecidedAgainAfterAConflict(t *testing.T) {
	b := setup(t)
	b.execute("", deposit{100})
	b.beforeDecision(func() { b.execute("", withdraw{10}) })
	if a := b.execute("", withdraw{50}); a.State.Balance != 40 || a.Revision != 3 || a.Position == 0 {
		t.Errorf("got %+v", a)
	}
	b.beforeDecision(func() { b.execute("", withdraw{10}) })
	if _, err := b.accounts.Execute(b.ctx, b.c, stream, "", withdraw{40}); err != errTooLittle {
		t.Errorf("got %v, want the refusal", err)
	}
	b.has(30, 4)
}

func TestARefusalIsNeverTakenForAConflict(t *testing.T) {
	b := setup(t)
	own, calls := event.RevisionConflict("other", 1, 2), 0
	b.accounts.Decide = func(account, any) ([]any, error) {
		calls++
		return nil, own
	}
	if _, err := b.accounts.Execute(b.ctx, b.c, stream, "", deposit{1}); !errors.Is(err, own) || calls != 1 {
		t.Errorf("got %v after %d decisions", err, calls)
	}
}

func TestACommandWithAnIDTakesEffectOnce(t *testing.T) {
	b := setup(t)
	b.execute("", deposit{100})
	first := b.execute("a", withdraw{60})
	if again := b.execute("a", withdraw{60}); first.Duplicate || !again.Duplicate || again.Position != first.Position {
		t.Errorf("got %+v, and then %+v", first, again)
	}
	b.refuses(event.CodeIDConflict, "a", withdraw{6})
	b.refuses(event.CodeIDConflict, "a", deposit{60})
	b.refuses(event.CodeInvalid, "b", struct{ cents int }{1}) // its digest would be that of any other amount
	if a := b.execute("b", withdraw{0}); a.Duplicate {
		t.Errorf("a command without events: got %+v", a)
	}
	b.execute("b", withdraw{1})
	b.has(39, 3)
}

// After outcome_unknown, the first commit may arrive at any time.
func TestARepeatRacesWithTheFirstCommit(t *testing.T) {
	b := setup(t)
	b.execute("", deposit{100})
	send := func(id string) (arrive func() error) {
		var effects managers.Effects
		b.must(b.accounts.Prepare(b.ctx, b.c, &effects, stream, id, withdraw{10}))
		sent := effects.Appends[0]
		sent.Event.Source = "/test"
		return func() error {
			_, err := b.c.Append(b.ctx, stream, sent.Expected, sent.Event)
			return err
		}
	}
	arrive := send("during")
	b.beforeDecision(func() { b.must(nil, arrive()) })
	if a := b.execute("during", withdraw{10}); !a.Duplicate {
		t.Errorf("got %+v, want a duplicate", a)
	}
	arrive = send("after")
	b.execute("after", withdraw{10})
	if err := arrive(); event.CodeOf(err) != event.CodeRevisionConflict {
		t.Errorf("the late commit: got %v, want a conflict", err)
	}
	b.has(80, 3)
}

func TestAnEventThatIsNotUnderstoodStopsTheLoad(t *testing.T) {
	b := setup(t)
	for _, e := range []event.Event{{Type: "frozen"}, {Type: "deposited"}, {Type: "deposited", Data: []byte(`{"Cents":"1"}`)}} {
		e.Source = "/test"
		name := e.Type + string(e.Data)
		b.must(b.c.Append(b.ctx, name, 0, e))
		if _, err := b.accounts.Execute(b.ctx, b.c, name, "", deposit{1}); event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("%s: got %v, want invalid", name, err)
		}
	}
}

func TestAHiddenStreamIsNotTakenForANewOne(t *testing.T) {
	b := setup(t)
	b.execute("", deposit{1})
	b.accounts.Snapshots = ""
	logIn := func(name string) *client.Client {
		token, err := b.c.CreateToken(b.ctx, name, time.Time{})
		b.must(token, err)
		return b.connect(client.Config{Token: func(context.Context) (string, error) { return token, nil }})
	}
	owner, stranger := logIn("owner"), logIn("stranger")
	b.must(nil, b.c.BindRole(b.ctx, "token/owner", "admin"))
	b.must(nil, owner.UnbindRole(b.ctx, "anonymous", "admin"))
	if a, err := b.accounts.Load(b.ctx, stranger, stream); event.CodeOf(err) != event.CodeDenied {
		t.Errorf("got %+v, %v; want denied", a, err)
	}
}

func TestACommandSeesTheEventsThatAreInTheEffects(t *testing.T) {
	b := setup(t)
	b.fill("", 100)
	var effects managers.Effects
	prepare := func(id string, cents int) (decider.Aggregate[account], error) {
		return b.accounts.Prepare(b.ctx, b.c, &effects, stream, id, withdraw{cents})
	}
	b.must(prepare("a", 60))
	b.must(b.accounts.Prepare(b.ctx, b.c, &effects, "other", "", deposit{1}))
	if a, err := prepare("a", 60); err != nil || !a.Duplicate {
		t.Errorf("got %+v, %v; want a duplicate", a, err)
	}
	if _, err := prepare("", 41); err != errTooLittle {
		t.Errorf("got %v, want the refusal", err)
	}
	if a, err := prepare("", 30); err != nil || a.State.Balance != 10 || len(effects.Appends) != 3 || len(effects.Keys) != 0 {
		t.Errorf("got %+v, %v with %d appends and %d snapshots", a, err, len(effects.Appends), len(effects.Keys))
	}
	b.execute("", withdraw{10})
	if a, err := prepare("", 1); err != nil || a.State.Balance != 9 { // only the commit fails
		t.Errorf("after another writer: got %+v, %v", a, err)
	}
}

// Each first call meets another writer between two commands, and so must leave nothing behind.
func TestHandlersAndStepsCommitAllTheirEventsOrNone(t *testing.T) {
	b := setup(t)
	b.execute("", deposit{100})
	var calls atomic.Int32
	pay := func(ctx context.Context, effects *managers.Effects) error {
		if _, err := b.accounts.Prepare(ctx, b.c, effects, stream, "", withdraw{10}); err != nil {
			return err
		}
		if calls.Add(1)%2 == 1 {
			b.execute("", deposit{1})
		}
		_, err := b.accounts.Prepare(ctx, b.c, effects, stream, "", withdraw{20})
		return err
	}
	step := workflows.NewStep("pay", func(ctx context.Context, _ int) (int, error) {
		return workflows.Attempt(ctx), pay(ctx, workflows.Effects(ctx))
	})
	order := workflows.Define("order", 1, step.Do)
	runner, err := workflows.NewRunner(workflows.Config{}, order)
	b.must(runner, err)
	b.background(func(ctx context.Context) error { return runner.Run(ctx, b.c) })
	b.handle(managers.Config{}, func(ctx context.Context, _ managers.Delivery, effects *managers.Effects) error {
		return pay(ctx, effects)
	})

	b.pay(4)
	b.must(b.c.WaitHandled(b.ctx, "cards", 0))
	b.has(71, 4)
	run, err := order.Start(b.ctx, b.c, 0)
	b.must(run, err)
	if attempts, err := run.Result(b.ctx); err != nil || attempts != 1 {
		t.Errorf("the step took %d attempts: %v", attempts, err)
	}
	b.has(42, 7)
}

func TestTheOptionsOfACommand(t *testing.T) {
	b := setup(t)
	options := decider.Options{Attributes: map[string]event.Value{"clerk": event.String("ann")}, Correlation: "order-1", Expected: new(event.Revision(0))}
	execute := func(id string) (decider.Aggregate[account], error) {
		return b.accounts.Execute(b.ctx, b.c, stream, id, refund{1}, options)
	}
	b.must(execute("a"))
	for e, err := range b.c.Read(b.ctx, client.Query{Stream: stream}) {
		if err != nil || e.Extensions["clerk"].String() != "ann" || e.Extensions[event.AttrCorrelation].String() != "order-1" {
			t.Errorf("got %v, %v", e.Extensions, err)
		}
	}
	if a, err := execute("a"); err != nil || !a.Duplicate {
		t.Errorf("got %+v, %v; want a duplicate", a, err)
	}
	options.Expected = new(event.Revision(2))
	b.beforeDecision(func() { b.execute("", deposit{1}) })
	if _, err := execute("b"); event.CodeOf(err) != event.CodeRevisionConflict {
		t.Errorf("after another writer: got %v, want a conflict", err)
	}
	options.Attributes["commandid"] = event.String("c")
	if _, err := execute(""); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("got %v, want invalid", err)
	}
	b.has(1, 3)
}
