package workflows_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestByRules1AnEndWithUnreadEntriesLooksAgain(t *testing.T) {
	for name, c := range map[string]struct {
		take bool
		want string
	}{
		"and takes them": {true, "late"},
		"or does not":    {false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			calls := 0
			flow := workflows.Define("end", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
				_, err := workflows.NewStep("s", func(context.Context, struct{}) (int, error) {
					calls++
					time.Sleep(time.Second / 2)
					return 1, nil
				}).Do(ctx, struct{}{})
				if !c.take {
					return "", err
				}
				word, _, err := workflows.Signals[string](ctx, "word").TryReceive(ctx)
				return word, err
			})
			inOldWorld(t, func(w *world) {
				// The signal comes while the end is on its way.
				sent := false
				w.OnAdvance(func(a *run.Advance) workflowstest.Fate {
					if !sent && a.Advance > 1 {
						sent = true
						go func() { _ = w.Signal("r", "word", "late") }()
						return workflowstest.Fate{Refuse: event.Errorf(event.CodeCheckFailed, "entries were not consumed")}
					}
					return workflowstest.Fate{}
				})
				w.start("end", "r", nil)
				if got := completed[string](w, "r"); got != c.want || calls != 1 {
					t.Errorf("got %q after %d calls", got, calls)
				}
				history := []string{"started", "ids.recorded", "signal.received", "step.completed", "completed"}
				if !c.take {
					history = append(history, "unhandled") // names the unread signal
				}
				if got := w.kinds("r"); !slices.Equal(got, history) {
					t.Errorf("history %q", got)
				}
			}, flow)
		})
	}
}

func TestByRules1AnEndInsists(t *testing.T) {
	flow := workflows.Define("end", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
		_, err := workflows.Signals[int](ctx, "go").Receive(ctx)
		return 0, err
	})
	inOldWorld(t, func(w *world) {
		w.stop()
		w.start("end", "r", nil)
		for range 3 {
			_ = w.Signal("r", "go", 1)
		}
		sent := 0
		w.OnAdvance(func(*run.Advance) (f workflowstest.Fate) { sent++; return f })
		w.work()
		completed[int](w, "r")
		if got := w.kinds("r"); !slices.Equal(got, []string{"started", "signal.received", "completed", "unhandled", "unhandled"}) {
			t.Errorf("history %q", got)
		}
		if sent != 1 {
			t.Errorf("%d advances, though it was known that entries were there", sent)
		}
	}, flow)
}

// Where the entries that a refusal speaks of do not come, the end does not wait for ever.
func TestByRules1AnEndThatIsRefusedIsInsistedOn(t *testing.T) {
	inOldWorld(t, func(w *world) {
		refused := 0
		w.OnAdvance(func(a *run.Advance) (f workflowstest.Fate) {
			for _, r := range a.Records {
				if end, ok := r.Do.(run.End); ok && !end.Insist {
					refused++
					f.Refuse = event.Errorf(event.CodeCheckFailed, "entries were not consumed")
				}
			}
			return f
		})
		w.start("three", "r", 1)
		if got := completed[int](w, "r"); got != 112 || refused != 1 {
			t.Errorf("got %d, refused %d times", got, refused)
		}
	}, threeSteps)
}
