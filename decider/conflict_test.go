package decider_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

const bills = 150

// charges notes the calls of a step or a handler. No first call returns before all have decided, so all but one conflict.
type charges struct {
	mu        sync.Mutex
	calls     int
	effectIDs map[string]bool
	decided   chan struct{}
}

func (c *charges) note(b *bank, effectID string, attempt int) {
	c.mu.Lock()
	c.calls++
	c.effectIDs[effectID] = true
	if c.calls == bills {
		close(c.decided)
	}
	c.mu.Unlock()
	if attempt != 1 {
		b.Errorf("%s has come to attempt %d", effectID, attempt)
	}
	select {
	case <-c.decided:
	case <-b.ctx.Done():
	}
}

func (c *charges) check(b *bank) {
	b.has(bills, bills)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.effectIDs) != bills || c.calls < 2*bills-1 {
		b.Errorf("got %d effect ids in %d calls", len(c.effectIDs), c.calls)
	}
	b.Logf("%d calls", c.calls)
}

func TestSimultaneousBillsUseUpNoAttemptOfAStep(t *testing.T) {
	b, bank := setup(t), charges{effectIDs: map[string]bool{}, decided: make(chan struct{})}
	book := workflows.NewStep("book", func(ctx context.Context, _ int) (int, error) {
		_, err := b.accounts.Prepare(ctx, b.c, workflows.Effects(ctx), stream, "", deposit{1})
		bank.note(b, workflows.EffectID(ctx), workflows.Attempt(ctx))
		return 0, err
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
	bill := workflows.Define("bill", 1, book.Do)
	runner, err := workflows.NewRunner(workflows.Config{Steps: bills}, bill)
	b.must(runner, err)
	b.background(func(ctx context.Context) error { return runner.Run(ctx, b.c) })
	var all sync.WaitGroup
	for n := range bills {
		all.Go(func() {
			run, err := bill.Start(b.ctx, b.c, n)
			if err == nil {
				_, err = run.Result(b.ctx)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	bank.check(b)
}

// handle runs a handler of the type "paid", whose events become dead letters after one attempt.
func (b *bank) handle(cfg managers.Config, h func(context.Context, managers.Delivery, *managers.Effects) error) (stop func()) {
	b.must(nil, b.c.Subscribe(b.ctx, event.Subscription{Name: "cards", StreamPrefix: "card/", MaxDeliver: 1}, managers.Start{}))
	cfg.Existing = true
	m, err := managers.New("cards", cfg)
	b.must(m, err)
	managers.Handle(m, "paid", func(ctx context.Context, d managers.Delivery) (effects managers.Effects, err error) {
		err = h(ctx, d, &effects)
		return effects, err
	})
	return b.background(func(ctx context.Context) error { return m.Run(ctx, b.c) })
}

func (b *bank) pay(card int) {
	b.must(b.c.Append(b.ctx, fmt.Sprint("card/", card), event.ExpectAny, event.Event{Source: "/test", Type: "paid"}))
}

func (b *bank) awaitDeadLetter() {
	b.await("a dead letter", func() bool { return b.revisionOf("dead/cards") > 0 })
}

func TestSimultaneousBillsUseUpNoAttemptOfAHandler(t *testing.T) {
	b, bank := setup(t), charges{effectIDs: map[string]bool{}, decided: make(chan struct{})}
	b.handle(managers.Config{Concurrency: bills, Timeout: 2 * time.Minute}, func(ctx context.Context, d managers.Delivery, effects *managers.Effects) error {
		_, err := b.accounts.Prepare(ctx, b.c, effects, stream, "", deposit{1})
		bank.note(b, d.EffectID(), d.Attempt)
		return err
	})
	for card := range bills {
		b.pay(card)
	}
	b.must(b.c.WaitHandled(b.ctx, "cards", 0))
	bank.check(b)
}

// loseAlways decides a command, and then lets another writer come first.
func (b *bank) loseAlways(ctx context.Context, effects *managers.Effects) error {
	if _, err := b.accounts.Prepare(ctx, b.c, effects, stream, "", deposit{100}); err != nil {
		return err
	}
	_, err := b.accounts.Execute(ctx, b.c, stream, "", deposit{1})
	return err
}

func TestAHandlersConflictsEndWithItsTimeout(t *testing.T) {
	b := setup(t)
	b.handle(managers.Config{Timeout: time.Second}, func(ctx context.Context, _ managers.Delivery, effects *managers.Effects) error {
		return b.loseAlways(ctx, effects)
	})
	b.pay(1)
	b.awaitDeadLetter()
}

func TestAHandlerThatStopsDuringConflictsUsesUpNoAttempt(t *testing.T) {
	b := setup(t)
	stop := b.handle(managers.Config{Timeout: time.Hour}, func(ctx context.Context, _ managers.Delivery, effects *managers.Effects) error {
		return b.loseAlways(ctx, effects)
	})
	b.pay(1)
	b.await("repeats", func() bool { return b.revisionOf(stream) > 2 })
	stop()
	b.handle(managers.Config{}, func(_ context.Context, d managers.Delivery, effects *managers.Effects) error {
		effects.Emit("done", "done", d.Attempt)
		return nil
	})
	b.await("the next member", func() bool { return b.revisionOf("done") == 1 })
}

func TestAConflictOnAnotherStreamUsesUpAHandlersAttempt(t *testing.T) {
	b := setup(t)
	var calls atomic.Int32
	b.handle(managers.Config{}, func(ctx context.Context, _ managers.Delivery, effects *managers.Effects) error {
		calls.Add(1)
		effects.Appends = append(effects.Appends, managers.Append{Stream: "other", Expected: 7, Event: event.Event{Type: "noted"}})
		return b.loseAlways(ctx, effects)
	})
	b.pay(1)
	b.awaitDeadLetter()
	if calls.Load() != 1 {
		t.Errorf("got %d calls, want 1", calls.Load())
	}
}

var oneCent = event.Event{Source: "/test", Type: "deposited", Data: []byte(`{"Cents":1}`)}

// Each call of the step loses against another writer. Time is virtual.
func TestWhenAStepsConflictsEnd(t *testing.T) {
	t.Parallel()
	twice := workflows.Retry{Attempts: 2, Initial: time.Millisecond}
	for name, c := range map[string]struct {
		options     workflows.StepOptions
		otherStream bool
		cancelAfter time.Duration
		calls       int // 0: many
		took        time.Duration
		failure     string
	}{
		"at most once":   {options: workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}}, calls: 1, failure: "revision_conflict"},
		"another stream": {options: workflows.StepOptions{Retry: twice}, otherStream: true, calls: 2, failure: "revision_conflict"},
		"timeout":        {options: workflows.StepOptions{Retry: twice, StartToClose: 10 * time.Second}, took: 20 * time.Second, failure: "revision_conflict"},
		"total timeout":  {options: workflows.StepOptions{ScheduleToClose: 10 * time.Second}, took: 10 * time.Second, failure: "schedule_to_close"},
		"no timeout":     {options: workflows.StepOptions{Retry: twice}, took: 10 * time.Minute, failure: "revision_conflict"},
		"cancel":         {cancelAfter: 10 * time.Second, took: 10 * time.Second, failure: "cancel"},
	} {
		t.Run(name, func(t *testing.T) {
			var cluster *workflowstest.Cluster
			var calls atomic.Int32
			book := workflows.NewStep("book", func(ctx context.Context, _ int) (int, error) {
				calls.Add(1)
				effects := workflows.Effects(ctx)
				if c.otherStream {
					effects.Appends = append(effects.Appends, managers.Append{Stream: "other", Expected: 7, Event: oneCent})
				}
				_, err := newAccounts().Prepare(ctx, cluster, effects, stream, "", deposit{1})
				cluster.Append(stream, event.Event{ID: fmt.Sprint(calls.Load()), Source: oneCent.Source, Type: oneCent.Type, Data: oneCent.Data})
				return 0, err
			}, c.options)
			bill := workflows.Define("bill", 1, book.Do)
			workflowstest.Test(t, func(ctx context.Context, made *workflowstest.Cluster) {
				cluster = made
				began := time.Now()
				run, err := bill.Start(ctx, cluster, 0, workflows.StartOptions{ID: "bill"})
				if err != nil {
					t.Fatal(err)
				}
				if c.cancelAfter > 0 {
					time.AfterFunc(c.cancelAfter, func() { _ = cluster.Cancel("bill", "cancel") })
				}
				_, err = run.Result(ctx)
				took := time.Since(began).Round(time.Second)
				if !strings.Contains(fmt.Sprint(err), c.failure) || took != c.took || c.calls > 0 && int(calls.Load()) != c.calls || c.calls == 0 && calls.Load() < 5 {
					t.Errorf("got %v after %v and %d calls", err, took, calls.Load())
				}
			}, bill)
		})
	}
}

// The results of one run's steps share commits, so a refused commit brings a repeated result back.
func TestParallelStepsOfARunBookOnce(t *testing.T) {
	t.Parallel()
	const steps = 30
	var cluster *workflowstest.Cluster
	var running [steps]atomic.Int32
	book := workflows.NewStep("book", func(ctx context.Context, n int) (int, error) {
		if running[n].Add(1) > 1 || workflows.Attempt(ctx) > 1 {
			t.Errorf("step %d runs twice at once, or has used up an attempt", n)
		}
		defer running[n].Add(-1)
		_, err := newAccounts().Prepare(ctx, cluster, workflows.Effects(ctx), stream, "", deposit{1})
		time.Sleep(time.Second) // virtual
		return 0, err
	})
	bill := workflows.Define("bill", 1, func(ctx workflows.Context, _ int) (int, error) {
		var open []*workflows.Future[int]
		for n := range steps {
			open = append(open, book.Start(ctx, n))
		}
		for _, each := range open {
			if _, err := each.Get(ctx); err != nil {
				return 0, err
			}
		}
		return 0, nil
	})
	workflowstest.Test(t, func(ctx context.Context, made *workflowstest.Cluster) {
		cluster = made
		run, err := bill.Start(ctx, cluster, 0)
		if err == nil {
			_, err = run.Result(ctx)
		}
		if got := len(cluster.Stream(stream)); err != nil || got != steps {
			t.Errorf("got %d events, %v", got, err)
		}
	}, bill)
}
