package host_test

import (
	"strings"
	"testing"
)

func TestAnUncaughtTooLargeResultPausesBeforeTheCompensations(t *testing.T) {
	const tooLarge = `"error":{"type":"edri.too_large","message":"9 MiB","final":true}`
	for name, c := range map[string]struct{ fails, want string }{
		"uncaught": {tooLarge, "started step.failed paused"},
		"caught":   {`"error":{"type":"no report"}`, "started step.failed step.completed failed"},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				results := map[string]string{"buy": tooLarge, "release": `"value":1`}
				h.connect(script{step: func(b body) string { return results[b.Name] }, code: func(f *flow) {
					f.get(f.begin(`"op":"step","name":"buy"`))
					f.command(`"op":"undo"`)
					f.get(f.begin(`"op":"step","name":"release"`))
					f.command(`"op":"fail",%s`, c.fails)
				}})
				h.start("r", "")
				equal(t, strings.HasPrefix(h.paused(), "step failed"), name == "uncaught")
				equal(t, h.kinds("r"), c.want)
			})
		})
	}
}

func TestATooLargeOutputPausesARunThatHasWorked(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{step: echo, code: func(f *flow) {
			f.get(f.begin(`"op":"step","name":"pay"`))
			f.returns(`"%s"`, strings.Repeat("x", 1<<20))
		}})
		h.start("r", "")
		contains(t, h.paused(), "too_large", "result of workflow w", "pass a reference")
		equal(t, h.kinds("r"), "started step.completed paused")
	})
}
