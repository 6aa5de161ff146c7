package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// calls counts what was called, by name.
type calls struct {
	mu    sync.Mutex
	count map[string]int
}

// add counts a call, and returns how many there were.
func (c *calls) add(name string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.count == nil {
		c.count = map[string]int{}
	}
	c.count[name]++
	return c.count[name]
}

func (c *calls) of(name string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.count[name]
}

var twice = workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}}

// The first of many steps fails at once, while the others have results only later.
func TestARetryRunsOnlyFailedStepsAgain(t *testing.T) {
	const steps = 20
	var made calls
	step := workflows.NewStep("part", func(_ context.Context, i int) (int, error) {
		if n := made.add(fmt.Sprint(i)); i == steps-1 && n <= 2 {
			return 0, errors.New("broken")
		}
		time.Sleep(time.Minute)
		return i, nil
	}, twice)
	flow := workflows.Define("parts", 1, func(ctx workflows.Context, _ struct{}) (sum int, err error) {
		var parts []*workflows.Future[int]
		for i := range steps {
			parts = append(parts, step.Start(ctx, i))
		}
		for _, part := range parts {
			n, err := part.Get(ctx)
			if err != nil {
				return 0, err
			}
			sum += n
		}
		return sum, workflows.Sleep(ctx, time.Hour)
	})
	inWorld(t, func(w *world) {
		w.start("parts", "r", nil)
		if r := w.wait("r"); r.Status != workflows.Failed {
			t.Fatalf("the run is %s", r.Status)
		}
		if err := w.Retry("r"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Minute)
		w.crash() // the next worker replays the failure, and the retry
		if got := completed[int](w, "r"); got != steps*(steps-1)/2 {
			t.Errorf("result %d", got)
		}
		for i := range steps {
			want := 1
			if i == steps-1 {
				want = 3
			}
			if n := made.of(fmt.Sprint(i)); n != want {
				t.Errorf("step %d ran %d times, want %d", i, n, want)
			}
		}
		if err := w.Retry("r"); event.CodeOf(err) != event.CodeRunEnded {
			t.Errorf("retry of a run that has completed: %v", err)
		}
	}, flow)
}

func TestARetryIsRefusedWhereTheCodeDidMoreThanEnd(t *testing.T) {
	slow.Test(t)
	var made calls
	pay := workflows.NewStep("pay", func(context.Context, string) (string, error) {
		made.add("pay")
		return "", nil
	})
	ship := workflows.NewStep("ship", func(context.Context, string) (string, error) { return "", errors.New("no truck") }, twice)
	refund := workflows.NewStep("refund", func(context.Context, string) (string, error) { return "", nil })
	flow := workflows.Define("order", 1, func(ctx workflows.Context, compensates bool) (string, error) {
		if _, err := pay.Do(ctx, ""); err != nil {
			return "", err
		}
		if compensates {
			workflows.Compensate(ctx, func(ctx workflows.Context) error {
				_, err := refund.Do(ctx, "")
				return err
			})
		} else if _, err := ship.Do(ctx, "first"); err == nil {
			return "", nil
		} else if _, err = pay.Do(ctx, "again"); err != nil { // the first failure is handled
			return "", err
		}
		return ship.Do(ctx, "")
	})
	inWorld(t, func(w *world) {
		w.start("order", "compensates", true)
		w.wait("compensates")
		if err := w.Retry("compensates"); event.CodeOf(err) != event.CodeCheckFailed {
			t.Errorf("retry of a run that has compensated: %v", err)
		}
		before := made.of("pay")
		w.start("order", "handles", false)
		w.wait("handles")
		if err := w.Retry("handles"); err != nil {
			t.Fatal(err)
		}
		if r := w.wait("handles"); r.Status != workflows.Failed || r.Err.Message != "no truck" {
			t.Errorf("the run that was retried is %s: %v", r.Status, r.Err)
		}
		if n := made.of("pay") - before; n != 2 {
			t.Errorf("paid %d times, want 2", n)
		}
		if err := w.Retry("handles"); err != nil {
			t.Errorf("second retry: %v", err)
		}
		w.wait("handles")
	}, flow)
}

func TestARetryRepeatsAStepWhoseOutcomeIsUnknownOnlyIfItIsNamed(t *testing.T) {
	var made calls
	once := workflows.NewStep("once", func(ctx context.Context, _ string) (string, error) {
		if made.add("once") == 1 {
			<-ctx.Done()
		}
		return "done", nil
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	flow := workflows.Define("once", 1, func(ctx workflows.Context, _ struct{}) (string, error) { return once.Do(ctx, "") })
	inWorld(t, func(w *world) {
		w.start("once", "r", nil)
		time.Sleep(time.Minute)
		w.crash()
		if r := w.wait("r"); r.Err == nil || r.Err.Type != workflows.ErrorUnknown {
			t.Fatalf("the run ended with %v", r.Err)
		}
		if err := w.Retry("r"); event.CodeOf(err) != event.CodeCheckFailed {
			t.Fatalf("retry that does not name the step: %v", err)
		}
		if err := w.RetryFailed("r", []string{"once"}, nil); err != nil {
			t.Fatal(err)
		}
		if got := completed[string](w, "r"); got != "done" || made.of("once") != 2 {
			t.Errorf("result %q after %d calls", got, made.of("once"))
		}
	}, flow)
}

func TestAResetToBeforeACancelKeepsFinishedChildren(t *testing.T) {
	var made calls
	slow := workflows.NewStep("slow", func(context.Context, string) (string, error) {
		made.add("slow")
		time.Sleep(time.Hour)
		return "slow", nil
	})
	child := workflows.Define("child", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
		return slow.Do(workflows.WithoutCancel(ctx), "")
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
		result, err := child.RunChild(ctx, struct{}{})
		if err != nil {
			return "", err
		}
		return result + " child", workflows.Sleep(ctx, time.Minute)
	})
	inWorld(t, func(w *world) {
		w.start("parent", "p", nil)
		time.Sleep(time.Minute)
		if err := w.Cancel("p", "by mistake"); err != nil {
			t.Fatal(err)
		}
		if r := w.wait("p"); r.Status != workflows.Canceled {
			t.Fatalf("the parent is %s: %v", r.Status, r.Err)
		}
		at := slices.Index(w.kinds("p"), workflows.KindCancelRequested) // as many events are before it
		if _, err := w.Reset("p", event.Revision(at)); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		w.crash()
		if got := completed[string](w, "p"); got != "slow child" || made.of("slow") != 1 {
			t.Errorf("result %q after %d calls", got, made.of("slow"))
		}
	}, parent, child)
}
