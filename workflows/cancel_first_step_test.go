package workflows_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// Nothing is recorded of a first step until its result, which the cancel overtakes.
func TestACancelThatOvertakesTheFirstResultUndoesTheStep(t *testing.T) {
	var bank keyedBank
	book := workflows.NewStep("book", func(ctx context.Context, what string) (any, error) {
		bank.book(ctx, what)
		return nil, nil
	})
	inWorld(t, func(w *world) {
		var first sync.Once
		w.OnAdvance(func(*workflows.Advance) (fate workflowstest.Fate) {
			first.Do(func() { fate.Refuse = event.Errorf(event.CodeUnavailable, "try again") })
			return fate
		})
		w.start("shop", "r", nil)
		synctest.Wait()
		w.succeeds(w.Cancel("r", "enough"))
		w.wait("r")
		bank.has(t, "charge refund")
	}, shop(func(ctx workflows.Context) error {
		if _, err := book.Do(ctx, "charge"); err != nil {
			return err
		}
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return bank.chargeAll(ctx, "refund") })
		return workflows.Await(ctx, func() bool { return false })
	}))
}
