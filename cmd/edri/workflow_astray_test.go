package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// payrollOf calls the steps of a list of NAME:PERSON. It registers a step named refund as a compensation.
func payrollOf(list []string, pay func(context.Context, string) (int, error)) workflows.Defined {
	twice := workflows.StepOptions{Retry: workflows.Retry{Attempts: 2, Initial: 1}}
	return workflows.Define("payroll", 1, func(ctx workflows.Context, _ any) (int, error) {
		for _, call := range list {
			name, who, _ := strings.Cut(call, ":")
			do := func(ctx workflows.Context) error {
				_, err := workflows.NewStep(name, pay, twice).Do(ctx, who)
				return err
			}
			if name == "refund" {
				workflows.Compensate(ctx, do)
			} else if err := do(ctx); err != nil {
				return 0, err
			}
		}
		return 0, nil
	})
}

func payrollMain() {
	workerMain(payrollOf(os.Args[1:], func(context.Context, string) (int, error) { return 0, nil }))
}

// payrollBank drops repeated ids.
type payrollBank struct {
	mu     sync.Mutex
	booked map[string]string
	stop   func() // of the worker
}

// deploy replaces the worker. After each booking, answer gives the step's error.
func (b *payrollBank) deploy(r *restorable, list string, answer func(context.Context, string) error) {
	b.stop()
	awaitPayrollWorkers(r, 0)
	code := payrollOf(strings.Fields(list), func(ctx context.Context, who string) (int, error) {
		if other, ok := workflows.HeartbeatDetails[string](ctx); ok && !strings.EqualFold(other, who) {
			r.Errorf("the step for %s has the heartbeat of %s", who, other)
		}
		b.mu.Lock()
		if id := workflows.EffectID(ctx); b.booked[id] == "" {
			b.booked[id] = who
		}
		b.mu.Unlock()
		return 0, answer(ctx, who)
	})
	runner := sure(workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler), Grace: 1}, code))
	c, ended := r.client(io.Discard), make(chan error, 1)
	ctx, cancel := context.WithCancel(r.Context())
	go func() { ended <- runner.Run(ctx, c) }()
	b.stop = sync.OnceFunc(func() { cancel(); <-ended })
	r.Cleanup(b.stop)
	awaitPayrollWorkers(r, 1)
}

// awaitPayrollWorkers waits until so many workers are connected. A retry asks only a connected worker for its risks.
func awaitPayrollWorkers(r *restorable, want int) {
	c := r.client(io.Discard)
	for end := time.Now().Add(time.Minute); time.Now().Before(end); <-time.After(10 * time.Millisecond) {
		list, err := c.WorkflowVersions(r.Context(), "")
		workers := 0
		for _, workflow := range list {
			workers += workflow.Versions[0].Workers
		}
		if err == nil && workers == want {
			return
		}
	}
	r.Fatalf("the cluster does not have %d workers", want)
}

func (b *payrollBank) has(t *testing.T, want string) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if got := strings.Join(slices.Sorted(maps.Values(b.booked)), " "); got != want {
		t.Errorf("the bank has booked %q, want %q", got, want)
	}
}

func losesAnswerFor(person string) func(context.Context, string) error {
	return func(ctx context.Context, who string) error {
		if who == person {
			_ = workflows.Heartbeat(ctx, who)
			return errors.New("no answer")
		}
		return nil
	}
}

func TestOnlyAPersonGivesAStepWithAnotherInputANewID(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorableWithOlderRuns(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann pay:bob pay:cy", losesAnswerFor("bob"))
	r.says(exitOK, "workflow start payroll --id p")
	r.awaits(exitOK, "workflow failures", "failed")
	r.says(1, "workflow check --allow-changed-inputs -- payroll pay:ann pay:cy", "unfinished step 2", "1 run cannot continue")
	r.says(exitOK, "workflow check -- payroll wire:ann", "warning: look at the failed run p/")

	bank.deploy(r, "pay:ann pay:cy", losesAnswerFor("cy"))
	r.says(exitOK, "workflow retry p --accept repeat")
	r.awaits(exitOK, "workflow show p", "new idempotency key", "edri workflow retry p --accept repeat")
	r.says(1, "workflow retry-all payroll", "--accept repeat")
	r.says(4, "workflow retry p --strict", "new idempotency key")
	bank.has(t, "ann bob")
	r.says(exitOK, "workflow retry p --accept repeat")
	r.awaits(exitOK, "workflow failures", " failed ", "no answer")
	bank.has(t, "ann bob cy")

	// The next deploy needs its own acceptance. Bob and Cy find their ids again.
	bank.deploy(r, "pay:ann pay:dan pay:cy pay:bob", losesAnswerFor(""))
	r.says(4, "workflow retry p", "new idempotency key")
	r.says(exitOK, "workflow retry p --accept repeat")
	r.awaits(exitOK, "workflow failures", "paused")
	r.says(exitOK, "workflow retry-all payroll --accept repeat")
	r.awaits(exitOK, "workflow ls", "completed")
	bank.has(t, "ann bob cy dan")
}

func TestACompensatedRunDoesNotFailTheCheckBecauseItStartsOver(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann refund:ann pay:bob", losesAnswerFor("bob"))
	r.says(exitOK, "workflow start payroll --id p")
	r.awaits(exitOK, "workflow failures", "failed")
	const check = "workflow check -- payroll pay:ann refund:ann pay:cy"
	if out := r.says(exitOK, check, "warning: look at the failed run p/", "unfinished step 2"); strings.Contains(out, "cannot go on") {
		t.Errorf("the program contradicts the command: %s", out)
	}
	bank.stop()
	awaitPayrollWorkers(r, 0)
	r.says(exitOK, check, "warning: look at the failed run p/")
}

func TestAPersonAcceptsAStepThatOnlyLooksRenamed(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorableWithOlderRuns(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	begun := make(chan struct{})
	bank.deploy(r, "pay:ann", func(ctx context.Context, _ string) error {
		close(begun)
		<-ctx.Done()
		return ctx.Err()
	})
	r.says(exitOK, "workflow start payroll --id p")
	<-begun
	r.awaits(exitOK, "workflow history p", workflows.KindIDsRecorded)
	bank.deploy(r, "check:ann pay:ann", losesAnswerFor(""))
	r.awaits(exitOK, "workflow show p", "under another name")
	r.says(exitOK, "workflow retry p --accept repeat,decided")
	r.awaits(exitOK, "workflow ls", "completed")
	bank.has(t, "ann ann") // one check and one payment
}
