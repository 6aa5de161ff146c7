package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// failsBeside returns a workflow that starts a branch, and fails after a second.
func failsBeside(branch func(workflows.Context) error) workflows.Defined {
	return workflows.Define("main", 1, func(ctx workflows.Context, _ int) (int, error) {
		workflows.Compensate(ctx, func(workflows.Context) error { return workflows.Sleep(ctx, time.Second) })
		workflows.Go(ctx, func(ctx workflows.Context) (int, error) { return 0, branch(ctx) })
		_ = workflows.Sleep(ctx, time.Second)
		return 0, workflows.NewError("full", "no room", nil)
	})
}

func TestAnEndlessBranchDoesNotHoldAFailedRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for takes, scope := range map[time.Duration]func(workflows.Context) workflows.Context{
		2 * time.Second:  func(ctx workflows.Context) workflows.Context { return ctx },
		62 * time.Second: workflows.WithoutCancel,
	} {
		t.Run(takes.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				began := time.Now()
				w.start("main", "m", 0)
				if r := w.wait("m"); r.Err.Message != "no room" || time.Since(began).Round(time.Second) != takes {
					w.Errorf("the run has ended after %v with %v", time.Since(began), r.Err)
				}
			}, failsBeside(func(ctx workflows.Context) error {
				for {
					_ = workflows.Sleep(scope(ctx), 7*time.Second)
				}
			}))
		})
	}
}

func TestAFailureLeavesABranchsChildToItsClosePolicy(t *testing.T) {
	t.Parallel()
	child := workflows.Define("child", 1, func(ctx workflows.Context, _ int) (int, error) { return 0, workflows.Sleep(ctx, time.Hour) })
	for policy, want := range map[workflows.ClosePolicy]workflows.Status{
		workflows.CloseTerminate: workflows.Terminated, workflows.CloseCancel: workflows.Canceled, workflows.CloseAbandon: workflows.Completed,
	} {
		t.Run(string(policy), func(t *testing.T) {
			unlock := workflows.NewStep("unlock", func(context.Context, int) (int, error) { return 0, nil })
			inWorld(t, func(w *world) {
				w.start("main", "m", 0)
				w.wait("m")
				if got := w.wait("c").Status; got != want || !slices.Contains(w.kinds("m"), workflows.KindStepCompleted) {
					w.Errorf("the child is %s, want %s and an unlock: %v", got, want, w.kinds("m"))
				}
			}, child, failsBeside(func(ctx workflows.Context) error {
				_, _ = child.RunChild(ctx, 0, workflows.ChildOptions{ID: "c", OnClose: policy})
				_, err := unlock.Do(workflows.WithoutCancel(ctx), 0)
				return err
			}))
		})
	}
}

func TestARetryContinuesTheBranchesThatAFailureHasStopped(t *testing.T) {
	var mended atomic.Bool
	work := workflows.NewStep("work", func(ctx context.Context, fails bool) (int, error) {
		if mended.Load() {
			return 1, nil
		}
		if !fails {
			<-ctx.Done()
			return 0, ctx.Err()
		}
		<-time.After(time.Second)
		return 0, &workflows.Error{Type: "down", Final: true}
	})
	inWorld(t, func(w *world) {
		w.start("main", "m", 0)
		w.wait("m")
		mended.Store(true)
		if err := w.RetryFailed("m", nil, nil); err != nil {
			w.Fatal(err)
		}
		completed[int](w, "m")
	}, workflows.Define("main", 1, func(ctx workflows.Context, _ int) (int, error) {
		branch := workflows.Go(ctx, func(ctx workflows.Context) (int, error) { return work.Do(ctx, false) })
		if _, err := work.Do(ctx, true); err != nil {
			return 0, err
		}
		return branch.Get(ctx)
	}))
}

func TestACancelEndsRunsThatContinueAsNew(t *testing.T) {
	slow.Test(t)
	again := workflows.Define("again", 1, func(ctx workflows.Context, ignores bool) (int, error) {
		if err := workflows.Sleep(ctx, time.Millisecond); err != nil && !ignores {
			return 0, err
		}
		return 0, workflows.ContinueAsNew(ignores)
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, ignores bool) (int, error) { return again.RunChild(ctx, ignores) })
	inWorld(t, func(w *world) {
		for i := range 20 {
			id := fmt.Sprint("r", i)
			w.start([]string{"again", "parent"}[i/10], id, i%2 == 0)
			<-time.After(3 * time.Millisecond)
			if err := w.Cancel(id, "enough"); err != nil {
				w.Fatal(err)
			}
			<-time.After(100 * time.Millisecond)
			if r, _ := w.Look(id); r.Status != workflows.Canceled {
				w.Fatalf("run %s is %s", id, r.Status)
			}
		}
	}, again, parent)
}

func TestAnUpdateThatAFailureCancelsIsUnhandled(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start("main", "m", 0)
		_, err := w.Update(w.Context(), "m", "wait", 0)
		if e := (*workflows.Error)(nil); !errors.As(err, &e) || e.Type != workflows.ErrorUnhandled {
			w.Errorf("got %v, want %s", err, workflows.ErrorUnhandled)
		}
	}, failsBeside(func(ctx workflows.Context) error {
		workflows.HandleUpdate(ctx, "wait", func(ctx workflows.Context, _ int) (int, error) { return 0, workflows.Sleep(ctx, time.Hour) }, nil)
		return nil
	}))
}
