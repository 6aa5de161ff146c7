package host_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/workflows"
)

func TestAStepThatKillsAnSDKFailsAlone(t *testing.T) {
	code := func(f *flow) {
		sound := f.begin(`"op":"step","name":"sound","retry":{"attempts":2}`)
		kills := f.begin(`"op":"step","name":"kills","retry":{"attempts":2}`)
		f.returns("[%s,%s]", f.get(sound), f.get(kills))
	}
	inMemory(t, func(t *testing.T, h *harness) {
		workers := 0
		connect := func() *sdk {
			workers++
			return h.connect(script{hello: strings.Replace(workflowW, "i1", fmt.Sprint("i", workers), 1), code: code})
		}
		s := connect()
		h.start("r", "")
		for range 2 {
			twoSteps(s)
			s.cut()
			s = connect()
		}
		for range 2 {
			step := s.next("step")
			synctest.Wait()
			if step.Name == "sound" {
				s.say(`{"result":{"id":%v,"value":1}}`, step.ID)
				continue
			}
			s.cut()
			s = connect()
		}
		h.returns("r", `[1,"`+workflows.ErrorWorkerLost+`"]`)
	})
}
