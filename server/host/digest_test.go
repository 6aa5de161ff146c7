package host_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/workflows"
)

// byDigest returns the command of a step whose input stays in the SDK.
func byDigest(input string, ref int) string {
	hash, sum := ids.CallDigest("step", "ask", []byte(input))
	return fmt.Sprintf(`"op":"step","name":"ask","digest":{"hash":%q,"sum":%d,"bytes":%d,"ref":%d}`, hash, sum, len(input), ref)
}

func TestADigestGivesTheEffectIDOfItsValue(t *testing.T) {
	commands := []string{`"op":"step","name":"ask","value":[1]`, byDigest("[1]", 7), byDigest("[2]", 8)}
	inMemory(t, func(t *testing.T, h *harness) {
		var steps []body
		s := h.connect(script{code: func(f *flow) {
			f.get(f.begin("%s", commands[f.receive("go")[0]-'0']))
		}})
		for i := range commands {
			id := fmt.Sprint("r/", i)
			_, err := h.Start(workflows.Start{ID: id, Type: "w", Cause: "invoice"})
			h.must(err)
			h.signal(id, "go", fmt.Sprint(i))
			steps = append(steps, s.next("step"))
		}
		equal(t, steps[1].EffectID, steps[0].EffectID)
		equal(t, steps[2].EffectID == steps[0].EffectID, false)
		equal(t, string(steps[1].Input), "")
		contains(t, steps[1].line, `"ref":7`)
	})
}

func TestAnInputIsHeldWhileItsAttemptWaitsForASlot(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{hello: workflowW + `,"steps":1`, code: func(f *flow) {
			a := f.begin("%s", byDigest("1", 7))
			b := f.begin(`%s,"recordInput":true`, byDigest("12345", 8))
			f.returns("[%s,%s]", f.get(a), f.get(b))
		}})
		h.start("r", "")
		contains(t, s.next("hold").line+s.next("hold").line, `"ref":7`, `"ref":8`)
		first := s.next("step")
		equal(t, slices.ContainsFunc(s.skipped, func(b body) bool { return b.kind == "release" }), false)
		s.say(`{"result":{"id":%d,"value":0}}`, first.ID)
		s.say(`{"result":{"id":%d,"value":0}}`, s.next("step").ID)
		h.returns("r", "[0,0]")
		contains(t, s.next("release").line+s.next("release").line, `"ref":7`, `"ref":8`)
		var history strings.Builder
		for _, e := range h.Stream(workflows.HistoryStream("r")) {
			history.Write(e.Data)
		}
		contains(t, history.String(), `"input_bytes":5`)
	})
}

func TestWrongDigestsStopOnlyTheirRuns(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{code: func(f *flow) {
			f.returns("%s", f.get(f.begin(`"op":"step","name":"ask","digest":%s`, f.receive("go"))))
		}})
		h.start("bad", "")
		h.signal("bad", "go", `{"hash":"12","sum":1,"bytes":1,"ref":1}`)
		contains(t, h.paused(), "32 hexadecimal digits")
		h.start("huge", "")
		h.signal("huge", "go", `{"bytes":67108865}`)
		h.returns("huge", `"edri.too_large"`)
	})
}

func TestASpawnInheritsTheMemoAndPassesItsSignal(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{hello: `"defaults":"0.7","workflows":[{"name":"w","version":1,"inherit":["tenant"]}]`, code: func(f *flow) {
			if item := f.receive("item"); item != "0" {
				f.returns("%s", f.get(f.begin(`"op":"step","name":"work","value":%s`, item)))
				return
			}
			for _, item := range []int{1, 2} {
				f.get(f.begin(`"op":"spawn","name":"w","id":"taker","conflict":"use","passSignal":true,"with":{"name":"item","input":%d}`, item))
			}
			f.returns("null")
		}})
		_, err := h.Start(workflows.Start{ID: "r", Type: "w", Memo: []byte(`{"tenant":"acme","other":1}`)})
		h.must(err)
		h.signal("r", "item", "0")
		for _, item := range []string{"1", "2"} {
			step := s.next("step")
			contains(t, step.line, `"input":`+item, `"memo":{"tenant":"acme"}`)
			s.say(`{"result":{"id":%d}}`, step.ID)
			synctest.Wait()
		}
	})
}
