package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// bank is a step that takes a second, and notes how it is called.
type bank struct {
	mu        sync.Mutex
	now, most int
	began     []time.Time
	calls     map[int]int
}

func (b *bank) step(options workflows.StepOptions) workflows.Step[int, int] {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.calls = map[int]int{}
	return workflows.NewStep("charge", func(ctx context.Context, n int) (int, error) {
		b.mu.Lock()
		b.now++
		b.most, b.began = max(b.most, b.now), append(b.began, time.Now())
		b.calls[n]++
		b.mu.Unlock()
		defer func() { b.mu.Lock(); b.now--; b.mu.Unlock() }()
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return 0, ctx.Err()
		}
		if n%3 == 0 && workflows.Attempt(ctx) == 1 && options.Retry.Attempts != 1 {
			return 0, errors.New("busy")
		}
		return n, nil
	}, options)
}

// fanOut charges 1 to n at once, and returns how many charges have succeeded.
func fanOut(step workflows.Step[int, int]) workflows.Defined {
	return workflows.Define("pay", 1, func(ctx workflows.Context, n int) (paid int, _ error) {
		var all []*workflows.Future[int]
		for i := range n {
			all = append(all, step.Start(ctx, i+1))
		}
		for _, f := range all {
			if _, err := f.Get(ctx); err == nil {
				paid++
			}
		}
		return paid, nil
	})
}

func inQueue(limits workflows.Limits) workflows.StepOptions {
	return workflows.StepOptions{Queue: testQueue("bank", limits)}
}

func (w *world) bank() workflows.QueueStatus {
	w.Helper()
	synctest.Wait()
	q, err := w.Queue(w.Context(), "bank", "")
	if err != nil {
		w.Fatal(err)
	}
	return q
}

func TestEachAttemptNeedsAPermit(t *testing.T) {
	var b bank
	inWorld(t, func(w *world) {
		w.start("pay", "a", 6)
		w.start("pay", "b", 6)
		if paid := completed[int](w, "a") + completed[int](w, "b"); paid != 12 || b.most != 2 {
			w.Errorf("%d are paid, %d at once", paid, b.most)
		}
		if q := w.bank(); q.Granted != 16 || q.Held != 0 {
			w.Errorf("the queue is %+v", q)
		}
	}, fanOut(b.step(inQueue(workflows.Limits{AtOnce: 2}))))
}

// The run sleeps after its steps, so that its end cannot hide a permit that a step has kept.
func TestCrashesNeitherExceedALimitNorLeakAPermit(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		options := inQueue(workflows.Limits{AtOnce: 2, Rate: rapid.IntRange(0, 3).Draw(rt, "rate")})
		options.Retry.Attempts = rapid.IntRange(0, 2).Draw(rt, "attempts")
		fates := rapid.SliceOfN(rapid.IntRange(0, 9), 0, 20).Draw(rt, "fates")
		old, giveUp := rapid.Bool().Draw(rt, "rules 1"), time.Duration(rapid.IntRange(1, 30).Draw(rt, "give up"))*time.Second
		synctest.Test(t, func(t *testing.T) {
			var b bank
			step := b.step(options)
			flow := workflows.Define("pay", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
				limited, cancel := workflows.WithTimeout(ctx, giveUp)
				defer cancel()
				var all []workflows.Awaitable
				for i := range 6 {
					all = append(all, step.Start(limited, i+1))
				}
				_ = workflows.All(ctx, all...)
				return 0, workflows.Sleep(ctx, 2*time.Hour)
			})
			inBubble(t, old, flow, func(w *world) {
				crashed := make(chan int, len(fates))
				w.OnAdvance(func(*run.Advance) (f workflowstest.Fate) {
					if len(fates) > 0 {
						f = workflowstest.Fate{LoseBefore: fates[0] == 1, LoseAfter: fates[0] == 2, LoseAnswer: fates[0] == 3}
						if fates = fates[1:]; f.LoseBefore || f.LoseAfter {
							crashed <- 1
						}
					}
					return f
				})
				w.start("pay", "r", nil)
				for hour := time.After(time.Hour); hour != nil; {
					select {
					case <-crashed:
						w.stop()
						w.work()
					case <-hour:
						hour = nil
					}
				}
				w.OnAdvance(nil)
				if q := w.bank(); q.Held+q.Waiting > 0 || b.most > 2 {
					rt.Errorf("%d ran at once, and the queue is %+v: %v", b.most, q, w.kinds("r"))
				}
				for n, calls := range b.calls {
					if options.Retry.Attempts == 1 && calls > 1 {
						rt.Errorf("charge %d ran %d times", n, calls)
					}
				}
				w.crash()
				completed[int](w, "r")
			})
		})
	})
}

// inBubble is inWorld within a bubble that exists.
func inBubble(t *testing.T, old bool, flow workflows.Defined, f func(*world)) {
	w := &world{T: t, Cluster: workflowstest.NewCluster(), flows: []workflows.Defined{flow}}
	w.cfg.Logger = slog.New(slog.DiscardHandler)
	if old {
		w.beginRunsWith(replayrules.EachInput)
	}
	w.work()
	defer func() { w.stop() }()
	f(w)
}

func TestGrantsThatPiledUpWithoutAWorkerAreNotUsedAtOnce(t *testing.T) {
	slow.Test(t)
	var b bank
	options := inQueue(workflows.Limits{Rate: 5})
	options.Retry.Attempts = 1
	inWorld(t, func(w *world) {
		w.start("pay", "r", 100)
		time.Sleep(1500 * time.Millisecond)
		running := int(w.bank().Held)
		w.LoseWorkers()
		w.stop()
		time.Sleep(10 * time.Second)
		w.work()
		if paid := completed[int](w, "r"); paid != 100-running {
			w.Errorf("%d are paid, and only %d were lost with their worker", paid, running)
		}
		for i := 10; i < len(b.began); i++ {
			if b.began[i].Sub(b.began[i-10]) < time.Second {
				w.Fatalf("more than twice the rate before call %d", i)
			}
		}
	}, fanOut(b.step(options)))
}

func TestAStepGainsAndLosesItsQueueWhileRunsAreUnderWay(t *testing.T) {
	var b bank
	with := func(options workflows.StepOptions) []workflows.Defined {
		step := b.step(options)
		return []workflows.Defined{workflows.Define("pay", 1, func(ctx workflows.Context, _ int) (int, error) {
			for range 3 {
				if _, err := step.Do(ctx, 1); err != nil {
					return 0, err
				}
				if err := workflows.Sleep(ctx, time.Minute); err != nil {
					return 0, err
				}
			}
			return 3, nil
		})}
	}
	inWorld(t, func(w *world) {
		w.start("pay", "r", 0)
		for _, options := range []workflows.StepOptions{inQueue(workflows.Limits{AtOnce: 1}), {}} {
			time.Sleep(45 * time.Second)
			w.flows = with(options)
			w.crash()
		}
		if completed[int](w, "r"); w.bank().Granted != 1 {
			w.Errorf("the history is %v", w.kinds("r"))
		}
	}, with(workflows.StepOptions{})...)
}

func TestARunWithPermitsCanBeResetToEachOfItsRevisions(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, attempts := range []int{0, 1} {
		for n, last := 1, false; !last && !t.Failed(); n++ {
			synctest.Test(t, func(t *testing.T) {
				var b bank
				options := inQueue(workflows.Limits{AtOnce: 1})
				options.Retry.Attempts = attempts
				inBubble(t, false, fanOut(b.step(options)), func(w *world) {
					w.start("pay", "r", 3)
					history := w.Recorded(w.wait("r").Number)
					last = n >= len(history)-1
					calls, granted := len(b.began), w.bank().Granted
					if _, err := w.Reset("r", history[n-1].Revision); err != nil {
						t.Fatal(err)
					}
					time.Sleep(time.Second + time.Millisecond)
					w.stop() // the next worker replays the reset
					w.work()
					if paid := completed[int](w, "r"); paid != 3 || b.most > 1 || len(b.began)-calls != int(w.bank().Granted-granted) {
						t.Errorf("after %d events: %d are paid, %d at once, %d calls: %v", n, paid, b.most, len(b.began)-calls, w.kinds("r"))
					}
				})
			})
		}
	}
}

func TestAStepThatAPersonCompletesLeavesItsQueue(t *testing.T) {
	var b bank
	inWorld(t, func(w *world) {
		w.start("pay", "r", 2)
		time.Sleep(time.Minute)
		if err := w.CompleteStep(w.Context(), "r", "charge", 2, 2); err != nil {
			w.Fatal(err)
		}
		if completed[int](w, "r") != 2 || len(b.began) != 1 || !slices.Contains(w.kinds("r"), workflows.KindPermitDropped) {
			w.Errorf("%d calls: %v", len(b.began), w.kinds("r"))
		}
	}, fanOut(b.step(inQueue(workflows.Limits{Rate: 1, Per: time.Hour}))))
}

func TestRefusedPermitsFailTheirSteps(t *testing.T) {
	var b bank
	step := b.step(inQueue(workflows.Limits{AtOnce: 1, MaxWaiting: 1}))
	flow := workflows.Define("pay", 1, func(ctx workflows.Context, _ int) (string, error) {
		var got []string
		for _, f := range []*workflows.Future[int]{step.Start(ctx, 1), step.Start(ctx, 2), step.Start(ctx, 4), step.WithKey("a\nb").Start(ctx, 5)} {
			n, err := f.Get(ctx)
			if failed := (*workflows.Error)(nil); errors.As(err, &failed) {
				got = append(got, failed.Type)
			} else {
				got = append(got, fmt.Sprint(n))
			}
		}
		return strings.Join(got, " "), nil
	})
	inWorld(t, func(w *world) {
		w.start("pay", "r", 0)
		if got := completed[string](w, "r"); got != "1 2 edri.quota_exceeded edri.invalid" {
			w.Error(got)
		}
	}, flow)
}

func TestACanceledStepGivesItsPermitToTheNext(t *testing.T) {
	var b bank
	step := b.step(inQueue(workflows.Limits{AtOnce: 1}))
	flow := workflows.Define("pay", 1, func(ctx workflows.Context, n int) (int, error) {
		_, _ = step.Do(ctx, n)
		return n, workflows.Sleep(workflows.WithoutCancel(ctx), time.Hour) // so that no end hides a leak
	})
	inWorld(t, func(w *world) {
		for _, id := range []string{"runs", "waits", "next"} {
			w.start("pay", id, 1)
			time.Sleep(100 * time.Millisecond)
		}
		for _, id := range []string{"waits", "runs"} {
			if err := w.Cancel(id, ""); err != nil {
				w.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond)
		}
		if q := w.bank(); q.Granted != 2 || q.Held != 1 || q.Waiting != 0 {
			w.Errorf("the queue is %+v", q)
		}
		if completed[int](w, "next"); b.most != 1 || len(b.began) != 2 {
			w.Errorf("%d calls, %d at once", len(b.began), b.most)
		}
	}, flow)
}
