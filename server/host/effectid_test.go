package host_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/format/replayrules"
)

func TestAStepUnderWayKeepsItsBranchAndEffectID(t *testing.T) {
	code := func(changed bool) func(*flow) {
		return func(f *flow) {
			f.get(f.begin(`"op":"step","name":"reserve"`))
			if changed && !f.Replay {
				f.command(`"op":"version","name":"c","is":1,"min":0,"max":1`)
				f.get(f.begin(`"op":"step","name":"check"`))
			} else if changed {
				f.command(`"op":"version","name":"c","is":0,"min":0,"max":1`)
			}
			f.returns("%s", f.get(f.begin(`"op":"step","name":"charge","value":%t`, changed)))
		}
	}
	inMemory(t, func(t *testing.T, h *harness) {
		h.rules = replayrules.HashedIDs // a new run is paused at the changed input
		old := h.connect(script{code: code(false)})
		h.start("r", "")
		old.say(`{"result":{"id":%d}}`, old.next("step").ID)
		first := old.next("step")
		old.cut()
		second := h.connect(script{hello: strings.Replace(workflowW, "i1", "i2", 1), code: code(true)}).next("step")
		equal(t, second.Name+" "+second.EffectID, "charge "+first.EffectID)
	})
}

func TestAnAttemptComesOverFromAHostOfThePreviousRelease(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		old := h.connect(script{code: onceThenAgain})
		h.start("r", "")
		once, other := twoSteps(old)
		old.cut()
		once.Key = regexp.MustCompile(`@[0-9a-f]{32}`).ReplaceAllString(once.Key, "")
		again, _ := twoSteps(h.connect(script{hello: holding(workflowW, 0, once, other), code: onceThenAgain}))
		equal(t, again.Key, once.Key)
		equal(t, again.Attach, true)
	})
}
