package host_test

import (
	"fmt"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// The repeat of the advance finds the checked stream changed, by the step's own event.
func TestAStepWithACheckSurvivesALostAnswer(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		var checked []event.Expected
		h.OnAdvance(func(a *run.Advance) (fate workflowstest.Fate) {
			for _, check := range a.Effects.Checks {
				checked = append(checked, check.Expected)
				fate.LoseAnswer = len(checked) == 1
			}
			return fate
		})
		s := h.connect(script{code: func(f *flow) {
			result := f.get(f.begin(`"op":"step","name":"s","retry":{"attempts":1}`))
			f.get(f.begin(`"op":"timer","ms":60000`))
			f.returns("%s", result)
		}})
		h.start("r", "")
		step := s.next("step")
		s.say(`{"result":{"id":%d,"value":7,"append":[{"stream":"out","expected":0,"checkOnly":true},{"stream":"out","event":{"type":"t"}}]}}`, step.ID)
		h.returns("r", "7")
		out := h.Stream("out")
		equal(t, fmt.Sprint(len(out), checked), "1 [0 0]")
		equal(t, "r/"+out[0].ID, step.EffectID+"/0") // a check does not shift the ids of events
	})
}
