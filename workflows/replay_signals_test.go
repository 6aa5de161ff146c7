package workflows_test

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestARunRecordsThatItHasTakenTheSignalsOfThePreviousRun(t *testing.T) {
	mailer := func(size int) workflows.Defined {
		return workflows.Define("shop", 1, func(ctx workflows.Context, continued bool) (int, error) {
			if !continued {
				_ = workflows.Sleep(ctx, time.Second)
				return 0, workflows.ContinueAsNew(true)
			}
			_, _ = workflows.Signals[string](ctx, "item").ReceiveBatch(ctx, workflows.BatchOptions{Max: size})
			return 0, workflows.Sleep(ctx, time.Hour)
		})
	}
	inWorld(t, func(w *world) {
		w.start("shop", "r", false)
		w.succeeds(w.Signal("r", "item", "a"))
		w.succeeds(w.Signal("r", "item", "b"))
		time.Sleep(time.Minute)
		w.redeploy([]workflows.Defined{mailer(1)})
		w.isPaused(true)
		if _, details := w.blockedBy("r"); !strings.Contains(string(details), "that the code took") {
			w.Errorf("the details are %s", details)
		}
	}, mailer(2))
}
