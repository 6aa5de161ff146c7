package workflows_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestTheClusterLearnsThatARunBeginsByWaiting(t *testing.T) {
	hang := workflows.NewStep("hang", func(ctx context.Context, _ struct{}) (struct{}, error) {
		<-ctx.Done()
		return struct{}{}, ctx.Err()
	})
	for name, c := range map[string]struct {
		wait func(workflows.Context) error
		want string
	}{
		"signal": {func(ctx workflows.Context) error {
			_, err := workflows.Signals[string](ctx, "approved").Receive(ctx)
			return err
		}, "busy false, signals [approved]"},
		"condition": {func(ctx workflows.Context) error {
			return workflows.Await(ctx, func() bool { return false })
		}, "busy false, signals []"},
		"signal or step": {func(ctx workflows.Context) error {
			_, err := workflows.First(ctx, hang.Start(ctx, struct{}{}), workflows.Signals[string](ctx, "stop"))
			return err
		}, "busy true, signals [stop]"},
		"step": {func(ctx workflows.Context) error {
			_, err := hang.Do(ctx, struct{}{})
			return err
		}, "busy true, signals []"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				got := ""
				w.OnAdvance(func(a *run.Advance) workflowstest.Fate {
					got += fmt.Sprintf("busy %t, signals %v", a.Busy, a.Signals)
					return workflowstest.Fate{}
				})
				w.start("waits", "r", nil)
				synctest.Wait()
				if got != c.want {
					t.Errorf("advances: %q, want %q", got, c.want)
				}
			}, workflows.Define("waits", 1, func(ctx workflows.Context, _ struct{}) (int, error) { return 0, c.wait(ctx) }))
		})
	}
}
