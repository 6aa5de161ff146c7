package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// hanging are two steps that run for a day unless their context ends, and have effects then. Each run
// of both asks for them at once and returns what they returned.
type hanging struct {
	calls, canceled calls
	flow            workflows.Defined
}

func newHanging(options workflows.StepOptions) *hanging {
	h := &hanging{}
	step := workflows.NewStep("charge", func(ctx context.Context, name string) (string, error) {
		h.calls.add(name)
		select {
		case <-ctx.Done():
			h.canceled.add(name)
			return "late " + name, nil // though it was told to end
		case <-time.After(24 * time.Hour):
			return "own " + name, nil
		}
	}, options)
	h.flow = workflows.Define("both", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
		a, b := step.Start(ctx, "a"), step.Start(ctx, "b")
		first, err := a.Get(ctx)
		if err != nil {
			first = err.Error()
		}
		if err := workflows.Sleep(ctx, time.Hour); err != nil {
			return "", err
		}
		second, err := b.Get(ctx)
		return first + ", " + second, err
	})
	return h
}

func TestAPersonCompletesAStepThatRuns(t *testing.T) {
	slow.Test(t)
	for name, in := range map[string]func(*testing.T, func(*world), ...workflows.Defined){"present rules": inWorld, "rules 1": inOldWorld} {
		t.Run(name, func(t *testing.T) {
			h := newHanging(workflows.StepOptions{})
			in(t, func(w *world) {
				w.start("both", "r", struct{}{})
				time.Sleep(time.Minute)
				err := w.CompleteStep(w.Context(), "r", "charge", 0, "given")
				if event.CodeOf(err) != event.CodeCheckFailed || !strings.Contains(err.Error(), "2 open steps charge: choose one by its number (seq): 1 charge, 2 charge") {
					t.Errorf("one of two steps of the name: %v", err)
				}
				if err := w.CompleteStep(w.Context(), "r", "charge", 1, "given"); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if h.canceled.of("a") != 1 || h.canceled.of("b") != 0 {
					t.Errorf("ended attempts: a %d, b %d", h.canceled.of("a"), h.canceled.of("b"))
				}
				w.crash() // the next worker replays it
				if got := completed[string](w, "r"); got != "given, own b" {
					t.Errorf("result %q", got)
				}
			}, h.flow)
		})
	}
}

func TestAPersonGivesAStepAnError(t *testing.T) {
	h := newHanging(workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	inWorld(t, func(w *world) {
		w.start("both", "r", struct{}{})
		time.Sleep(time.Minute)
		if err := w.CompleteStep(w.Context(), "r", "charge", 1, &workflows.Error{Type: "lost", Message: "the bank forgot it"}); err != nil {
			t.Fatal(err)
		}
		if got := completed[string](w, "r"); got != "lost: the bank forgot it, own b" {
			t.Errorf("result %q", got)
		}
	}, h.flow)
}

func TestAPersonCompletesAStepThatFails(t *testing.T) {
	for name, retry := range map[string]workflows.Retry{
		"and waits for its next attempt": {Initial: time.Hour},
		"and has paused the run":         {Attempts: 2, Exhausted: workflows.Pause},
	} {
		t.Run(name, func(t *testing.T) {
			step := workflows.NewStep("ship", func(_ context.Context, to string) (int, error) { return 0, errors.New("no truck") },
				workflows.StepOptions{Retry: retry})
			flow := workflows.Define("order", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
				n, err := step.Do(ctx, "a")
				if err != nil {
					return 0, err
				}
				more, err := step.Do(ctx, "b")
				return n + more, err
			})
			inWorld(t, func(w *world) {
				w.start("order", "r", struct{}{})
				time.Sleep(time.Minute)
				if err := w.CompleteStep(w.Context(), "r", "ship", 0, "seven"); event.CodeOf(err) != event.CodeInvalid {
					t.Errorf("a result that the code cannot take: %v", err)
				}
				if err := w.CompleteStep(w.Context(), "r", "pack", 0, 7); event.CodeOf(err) != event.CodeCheckFailed {
					t.Errorf("a step that is not open: %v", err)
				}
				for range 2 {
					if err := w.CompleteStep(w.Context(), "r", "ship", 0, 7); err != nil {
						t.Fatal(err)
					}
					time.Sleep(time.Minute)
				}
				if got := completed[int](w, "r"); got != 14 {
					t.Errorf("result %d", got)
				}
			}, flow)
		})
	}
}

// Two steps have paused the run. It goes on for one of them, and the other one still waits for a person.
func TestARunIsPausedAgainByTheStepThatIsLeft(t *testing.T) {
	flow := workflows.Define("both", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
		var parts []*workflows.Future[int]
		for _, name := range []string{"a", "b"} {
			step := workflows.NewStep(name, func(context.Context, string) (int, error) { return 0, errors.New("broken") },
				workflows.StepOptions{Retry: workflows.Retry{Attempts: 1, Exhausted: workflows.Pause}})
			parts = append(parts, step.Start(ctx, name))
		}
		a, _ := parts[0].Get(ctx)
		b, err := parts[1].Get(ctx)
		return a + b, err
	})
	inWorld(t, func(w *world) {
		w.start("both", "r", struct{}{})
		time.Sleep(time.Minute)
		if err := w.CompleteStep(w.Context(), "r", "a", 0, 1); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		look, err := w.Look("r")
		if err != nil || look.Blocked == nil || !strings.Contains(string(look.Blocked.Details), `"name":"b","error":{"type":"error","message":"broken"}`) {
			t.Fatalf("the run is %+v, %v", look, err)
		}
		if err := w.CompleteStep(w.Context(), "r", "b", 0, 2); err != nil {
			t.Fatal(err)
		}
		if got := completed[int](w, "r"); got != 3 {
			t.Errorf("result %d", got)
		}
	}, flow)
}

func TestAPersonCompletesAStepWithoutAWorker(t *testing.T) {
	h := newHanging(workflows.StepOptions{})
	inWorld(t, func(w *world) {
		w.start("both", "r", struct{}{})
		synctest.Wait()
		w.LoseWorkers()
		w.stop()
		time.Sleep(time.Minute)
		if err := w.CompleteStep(w.Context(), "r", "charge", 0, "given"); err != nil {
			t.Fatal(err)
		}
		w.work()
		if got := completed[string](w, "r"); got != "given, own b" || h.calls.of("a") != 1 {
			t.Errorf("result %q, a ran %d times", got, h.calls.of("a"))
		}
	}, h.flow)
}

// The run failed by the error that a person gave, and is retried: the step runs again.
func TestARetryForgetsAnErrorThatAPersonGave(t *testing.T) {
	var made calls
	step := workflows.NewStep("charge", func(ctx context.Context, _ string) (string, error) {
		if made.add("charge") == 1 {
			<-ctx.Done()
		}
		return "charged", nil
	})
	flow := workflows.Define("order", 1, func(ctx workflows.Context, _ struct{}) (string, error) { return step.Do(ctx, "") })
	inWorld(t, func(w *world) {
		w.start("order", "r", struct{}{})
		time.Sleep(time.Minute)
		if err := w.CompleteStep(w.Context(), "r", "charge", 0, &workflows.Error{Type: "lost"}); err != nil {
			t.Fatal(err)
		}
		if r := w.wait("r"); r.Status != workflows.Failed {
			t.Fatalf("the run is %s", r.Status)
		}
		if err := w.RetryFailed("r", []string{"charge"}, nil); err != nil {
			t.Fatal(err)
		}
		if got := completed[string](w, "r"); got != "charged" || made.of("charge") != 2 {
			t.Errorf("result %q after %d calls", got, made.of("charge"))
		}
	}, flow)
}

// A reset may cut the history before and after what a person gave.
func TestARunWithStepsThatAPersonCompletedCanBeReset(t *testing.T) {
	slow.Test(t)
	hang := workflows.NewStep("hang", func(ctx context.Context, _ int) (int, error) {
		<-ctx.Done()
		return 0, ctx.Err()
	})
	fails := workflows.NewStep("fails", func(context.Context, int) (int, error) { return 0, errors.New("broken") },
		workflows.StepOptions{Retry: workflows.Retry{Initial: time.Hour}})
	once := workflows.NewStep("once", func(ctx context.Context, _ int) (int, error) {
		<-ctx.Done()
		return 0, ctx.Err()
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	flow := workflows.Define("stuck", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
		a, b, c := hang.Start(ctx, 1), fails.Start(ctx, 2), once.Start(ctx, 3)
		if err := workflows.Sleep(ctx, 30*time.Second); err != nil {
			return "", err
		}
		last, err := hang.Do(ctx, 4)
		if err == nil {
			err = workflows.All(ctx, a, b, c)
		}
		first, _ := a.Get(ctx)
		return fmt.Sprint(first, last), err
	})
	for n := 1; n < 12; n++ {
		for _, crash := range []bool{false, true} {
			t.Run(fmt.Sprintf("after event %d, crash %v", n, crash), func(t *testing.T) {
				inWorld(t, func(w *world) {
					complete := func() {
						for _, name := range []string{"hang", "fails", "once"} {
							if err := w.CompleteStep(w.Context(), "r", name, 0, 7); err != nil && event.CodeOf(err) != event.CodeCheckFailed && event.CodeOf(err) != event.CodeRunEnded {
								t.Errorf("complete %s: %v", name, err)
							}
						}
						time.Sleep(time.Minute)
					}
					w.start("stuck", "r", struct{}{})
					synctest.Wait()
					complete()
					complete()
					if got := completed[string](w, "r"); got != "7 7" {
						t.Fatalf("result %q", got)
					}
					r, _ := w.Look("r")
					history := w.Recorded(r.Number)
					if n >= len(history) {
						return
					}
					if _, err := w.Reset("r", history[n-1].Revision); err != nil {
						t.Fatal(err)
					}
					if crash {
						complete() // the outcome of a step that runs at most once would not be known
						w.crash()
					}
					for range 3 {
						if r, _ := w.Look("r"); r.Status == workflows.Running {
							complete()
						}
					}
					if got := completed[string](w, "r"); got != "7 7" {
						t.Errorf("result after the reset %q", got)
					}
					r, _ = w.Look("r")
					if err := workflows.Check(flow, w.Recorded(r.Number)); err != nil {
						t.Errorf("%v: %v", err, w.kinds("r"))
					}
				}, flow)
			})
		}
	}
}
