package host_test

import (
	"testing"
	"testing/synctest"
)

func TestAnOlderSDKContinuesARunWithTheMarksOfANewerOne(t *testing.T) {
	code := func(mark, step string) script {
		return script{step: echo, code: func(f *flow) {
			if mark != "" {
				f.command(`"op":"version","name":%q,"is":1,"min":0,"max":1`, mark)
			}
			f.get(f.begin(`"op":"step","name":%q`, step))
			f.returns("%s", f.receive("go"))
		}}
	}
	for name, c := range map[string]struct{ mark, step, pause string }{
		"cleanup":           {"edri.cleanup", "undo", ""},
		"timeouts":          {"edri.timeouts", "undo", ""},
		"other commands":    {"edri.cleanup", "ship", "ship"},
		"a mark of the app": {"discount", "undo", "discount"},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				newer := h.connect(code(c.mark, "undo"))
				h.start("r", "")
				synctest.Wait()
				contains(t, h.kinds("r"), "version.marked step.completed")
				newer.cut()
				h.connect(code("", c.step))
				h.signal("r", "go", "7")
				if c.pause == "" {
					h.returns("r", "7")
				} else {
					contains(t, h.paused(), c.pause)
				}
			})
		})
	}
}
