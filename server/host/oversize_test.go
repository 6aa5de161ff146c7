package host_test

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/format/replayrules"
)

func TestAnUncaughtTooLargeResultPausesBeforeTheCompensations(t *testing.T) {
	const tooLarge = `"error":{"type":"edri.too_large","message":"step buy returns 9000000 bytes","final":true}`
	for name, c := range map[string]struct{ ends, want string }{
		"uncaught": {`"op":"fail",` + tooLarge, "started step.failed paused"},
		"untold":   {`"op":"crash","message":"no such error was expected"`, "started step.failed paused"},
		"caught":   {`"op":"fail","error":{"type":"no report"}`, "started step.failed step.completed failed"},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				h.rules = replayrules.HashedIDs // a new run is paused even if its code catches the error
				results := map[string]string{"buy": tooLarge, "release": `"value":1`}
				h.connect(script{step: func(b body) string { return results[b.Name] }, code: func(f *flow) {
					f.get(f.begin(`"op":"step","name":"buy"`))
					f.command(`"op":"undo"`)
					f.get(f.begin(`"op":"step","name":"release"`))
					f.command("%s", c.ends)
				}})
				h.start("r", "")
				equal(t, strings.HasPrefix(h.paused(), "step failed"), name != "caught")
				equal(t, h.kinds("r"), c.want)
			})
		})
	}
}

func TestATooLargeOutputPausesARunWithCompensations(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{step: echo, code: func(f *flow) {
			f.get(f.begin(`"op":"step","name":"pay"`))
			f.command(`"op":"return","undoable":true,"value":"%s"`, strings.Repeat("x", 1<<20))
		}})
		h.start("r", "")
		contains(t, h.paused(), "too_large", "result of workflow w", "pass a reference")
		equal(t, h.kinds("r"), "started step.completed paused")
	})
}

func TestATooLargeOutputFailsARunWithoutCompensations(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{step: echo, code: func(f *flow) {
			f.get(f.begin(`"op":"step","name":"read"`))
			f.returns(`"%s"`, strings.Repeat("x", 1<<20))
		}})
		h.start("r", "")
		h.paused()
		equal(t, h.kinds("r"), "started step.completed failed")
	})
}
