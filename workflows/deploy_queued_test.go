package workflows_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/workflows"
)

func TestADivergenceNamesAQueuedStep(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.start("shop", "r", false)
		synctest.Wait()
		run, err := w.Look("r")
		w.succeeds(err)
		err = workflows.Check(bank.script("queued.note:a")[0], w.Recorded(run.Number))
		d, ok := errors.AsType[*workflows.Divergence](err)
		if !ok || d.Recorded != `queued step 1 "pay"` || d.Asked != `queued step 1 "note"` {
			w.Errorf("got %v, want a divergence at the queued step 1", err)
		}
	}, bank.script("queued.pay:a")...)
}
