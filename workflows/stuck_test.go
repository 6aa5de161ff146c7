package workflows_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

// slowValue takes so long to encode that its run counts as stuck.
type slowValue struct{}

func (slowValue) MarshalJSON() ([]byte, error) {
	time.Sleep(2 * workflows.DefaultStuckAfter)
	return []byte("{}"), nil
}

// Code that comes back after it was abandoned must not touch the run's state, which the worker uses again.
func TestStuckCodeEndsWhenItComesBack(t *testing.T) {
	failLate := func(workflows.Context) error {
		time.Sleep(2 * workflows.DefaultStuckAfter)
		return errors.New("late")
	}
	for name, code := range map[string]func(workflows.Context) error{
		"the function": failLate,
		"a compensation": func(ctx workflows.Context) error {
			workflows.Compensate(ctx, failLate)
			return errors.New("early")
		},
		"an encoder": func(ctx workflows.Context) error {
			workflows.StartChildNamed[int](ctx, "child", slowValue{}, workflows.ChildOptions{})
			t.Error("the code goes on after the encoder")
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			var compensated atomic.Bool
			flow := workflows.Define("late", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
				workflows.Compensate(ctx, func(workflows.Context) error {
					compensated.Store(true)
					return nil
				})
				return 0, code(ctx)
			})
			inWorld(t, func(w *world) {
				w.start("late", "r", nil)
				if reason, details := w.blockedBy("r"); reason != "stuck" {
					w.Errorf("blocked by %s: %s", reason, details)
				}
				time.Sleep(2 * workflows.DefaultStuckAfter)
				if left := w.runner.Stats().Stuck; left != 0 || compensated.Load() {
					w.Errorf("%d goroutines are left, and compensated is %v; want 0 and false", left, compensated.Load())
				}
			}, flow)
		})
	}
}
