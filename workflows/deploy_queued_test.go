package workflows_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/workflows"
)

func TestADivergenceNamesAQueuedStep(t *testing.T) {
	for version, kind := range map[string]string{"0.6": "permit.asked", "0.7": "queued step"} {
		t.Run(version, func(t *testing.T) {
			var bank keyedBank
			inThisWorld(t, &world{flows: bank.script("queued.pay:a"), cfg: workflows.Config{Defaults: version}}, func(w *world) {
				w.start("shop", "r", false)
				synctest.Wait()
				run, err := w.Look("r")
				w.succeeds(err)
				err = workflows.Check(bank.script("queued.note:a")[0], w.Recorded(run.Number))
				d, ok := errors.AsType[*workflows.Divergence](err)
				if !ok || d.Recorded != kind+` 1 "pay"` || d.Asked != kind+` 1 "note"` {
					w.Errorf("defaults %s: got %v, want a divergence at %s 1", version, err, kind)
				}
			})
		})
	}
}
