package host_test

import "testing"

func TestADeclaredOutcomeIsNoWarning(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		failures := []string{`"declined","final":true`, `"listed"`, `"edri.invalid","final":true`}
		s := h.connect(script{code: func(f *flow) {
			for range failures {
				f.get(f.begin(`"op":"step","name":"s","retry":{"nonRetryable":["listed"]}`))
			}
			f.returns("0")
		}})
		h.start("r", "")
		for _, failure := range failures {
			s.say(`{"result":{"id":%d,"error":{"type":%s}}}`, s.next("step").ID, failure)
		}
		contains(t, s.next("log").line, `"message":"step failed"`, "edri.invalid")
	})
}

func TestAWarningHasItsCodeInTheFields(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) { f.returns("%s", f.get(f.begin(`"op":"step","name":"s","timeoutMs":1000`))) }})
		h.start("r", "")
		first := s.next("step")
		contains(t, s.next("log").line, `"message":"step failed"`)
		s.say(`{"result":{"id":%d,"value":"late"}}`, first.ID)
		contains(t, s.next("log").line, `"fields":{`, `"code":"step-succeeded-late"}`)
	})
}
