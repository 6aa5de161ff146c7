package host_test

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAnSDKThatKnowsARunsDefaultsGetsTheRun(t *testing.T) {
	worker := func(hello string) script {
		return script{
			hello: workflowW + hello,
			step:  func(b body) string { return `"value":"` + b.Defaults + `"` },
			code: func(f *flow) {
				began := f.Start.Defaults
				f.receive("go")
				f.returns(`[%q,%s]`, began, f.get(f.begin(`"op":"step","name":"tell"`)))
			},
		}
	}
	inMemory(t, func(t *testing.T, h *harness) {
		declared := h.connect(worker(`,"defaults":"0.7","newestDefaults":"0.7"`))
		h.start("declared", "")
		synctest.Wait()
		declared.cut()

		older := h.connect(worker(""))
		h.signal("declared", "go", "1")
		h.start("undeclared", "")
		time.Sleep(time.Minute)
		equal(t, older.copies(), 1)
		older.cut()

		h.connect(worker(`,"newestDefaults":"0.9"`))
		h.signal("undeclared", "go", "1")
		h.returns("declared", `["0.7","0.7"]`)
		h.returns("undeclared", `["",""]`)
	})
}
