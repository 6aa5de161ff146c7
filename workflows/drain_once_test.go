package workflows_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// onceSteps makes steps that run at most once, take a second for each unit of their input, and note their calls.
type onceSteps struct {
	mu    sync.Mutex
	calls []string
}

func (s *onceSteps) step(name string) workflows.Step[int, int] {
	return workflows.NewStep(name, func(_ context.Context, seconds int) (int, error) {
		s.mu.Lock()
		s.calls = append(s.calls, name)
		s.mu.Unlock()
		time.Sleep(time.Duration(seconds) * time.Second)
		return 1, nil
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
}

func (s *onceSteps) expect(w *world, want ...string) {
	w.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if got := slices.Sorted(slices.Values(s.calls)); !slices.Equal(got, want) {
		w.Errorf("the steps %q were called, want %q", got, want)
	}
}

// flow runs a and then b. With beside, the longer step c runs meanwhile.
func (s *onceSteps) flow() workflows.Defined {
	a, b, c := s.step("a"), s.step("b"), s.step("c")
	return workflows.Define("chain", 1, func(ctx workflows.Context, beside bool) (sum int, err error) {
		var long *workflows.Future[int]
		if beside {
			long = c.Start(ctx, 3)
		}
		for _, step := range []workflows.Step[int, int]{a, b} {
			n, err := step.Do(ctx, 2)
			if sum += n; err != nil {
				return sum, err
			}
		}
		if beside {
			_, err = long.Get(ctx)
		}
		return sum, err
	})
}

func TestAWorkerThatStopsLeavesAnAtMostOnceStepToTheNext(t *testing.T) {
	for name, in := range map[string]func(*testing.T, func(*world), ...workflows.Defined){"present rules": inWorld, "rules 1": inOldWorld} {
		t.Run(name, func(t *testing.T) {
			var steps onceSteps
			in(t, func(w *world) {
				w.start("chain", "r", false)
				time.Sleep(time.Second)
				w.stop()
				steps.expect(w, "a")
				if got := w.kinds("r"); !slices.Equal(got, []string{"started", "step.started", "step.completed"}) {
					w.Errorf("history after the stop: %q", got)
				}
				w.work()
				if got := completed[int](w, "r"); got != 2 {
					w.Errorf("got %d", got)
				}
				steps.expect(w, "a", "b")
				if err := workflows.Check(new(onceSteps).flow(), w.Recorded(1)); err != nil {
					w.Errorf("replay: %v", err)
				}
			}, steps.flow())
		})
	}
}

// The result of c must be recorded, and it follows the start of b.
func TestADrainedRunRunsAnAtMostOnceStepThatItCannotLeave(t *testing.T) {
	var steps onceSteps
	inWorld(t, func(w *world) {
		w.start("chain", "r", true)
		time.Sleep(time.Second)
		w.Drain("r")
		completed[int](w, "r")
		steps.expect(w, "a", "b", "c")
	}, steps.flow())
}

func TestAnAtMostOnceStepRunsIfADrainOvertakesItsStart(t *testing.T) {
	var steps onceSteps
	inWorld(t, func(w *world) {
		w.OnAdvance(func(*run.Advance) workflowstest.Fate {
			return workflowstest.Fate{Refuse: event.Errorf(event.CodeUnavailable, "not now")}
		})
		w.start("chain", "r", false)
		synctest.Wait()
		w.Drain("r")
		synctest.Wait()
		w.OnAdvance(nil)
		completed[int](w, "r")
		steps.expect(w, "a", "b")
	}, steps.flow())
}
