package host_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/workflows"
)

// permits returns the permits of the queue q that are held, and waited for.
func (h *harness) permits() string {
	h.t.Helper()
	synctest.Wait()
	q, err := h.Queue(h.t.Context(), "q", "")
	h.must(err)
	return fmt.Sprint(q.Held, " ", q.Waiting)
}

func TestAnAttachedAttemptKeepsItsPermit(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		code := func(f *flow) {
			f.state = f.get(f.begin(`"op":"step","name":"s","queue":{"name":"q","atOnce":1,"maxWaiting":1},"key":"k","priority":2`))
			f.get(f.begin(`"op":"timer","ms":1`))
			f.returns("%s", f.state)
		}
		old := h.connect(script{code: code})
		h.start("a", "")
		first := old.next("step")
		h.start("b", "")
		equal(t, h.permits(), "1 1")
		h.start("refused", "")
		h.returns("refused", `"edri.quota_exceeded"`)
		old.cut()

		s := h.connect(script{hello: holding(workflowW, 0, first), code: code})
		attached := s.next("step")
		time.Sleep(time.Minute)
		equal(t, fmt.Sprint(attached.Attach, " ", h.permits()), "true 1 1")
		s.say(`{"result":{"id":%d,"value":1}}`, attached.ID)
		equal(t, s.next("step").Run, "b")
		s.cut() // and its attempt is lost
		s = h.connect(script{hello: strings.Replace(workflowW, "i1", "i2", 1), code: code, step: echo})
		h.returns("a", "1")
		h.returns("b", "null")
		equal(t, h.permits(), "0 0")
		s.cut()
		for id, want := range map[string]string{"b": "null", "refused": `"edri.quota_exceeded"`} {
			answer, _, copies := h.replays(id, code)
			equal(t, fmt.Sprint(answer, " ", copies), want+" 1")
		}
	})
}

func TestRunsWaitInTheQueueOfTheirWorkflow(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{
			hello: `"defaults":"0.7","workflows":[{"name":"w","version":1,"queue":{"name":"q","atOncePerKey":1},"keyAttribute":"shop"}]`,
			code:  func(f *flow) { f.returns("%s", f.receive("end")) },
		})
		for i, shop := range []string{"north", "north", "south"} {
			_, err := h.Start(workflows.Start{ID: fmt.Sprint(i), Type: "w", Attributes: map[string]any{"shop": shop}})
			h.must(err)
		}
		equal(t, h.permits(), "2 1")
	})
}

func TestCodeAndStepsStartAndSignalRunsAndDelayEvents(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		later := time.Now().Add(time.Minute)
		code := func(f *flow) {
			if f.input != "" {
				f.returns("[%s,%s,%s]", f.input, f.receive("s"), f.receive("s"))
				return
			}
			spawned := f.begin(`"op":"spawn","name":"w","id":"other","value":1,"with":{"name":"s","input":2}`)
			f.command(`"op":"cancel","seq":%d`, spawned) // to no effect
			f.state = "[" + strings.Join([]string{
				f.get(spawned),
				f.get(f.begin(`"op":"signal","id":"other","name":"s","value":3`)),
				f.get(f.begin(`"op":"signal","id":"nobody","name":"s"`)),
				f.get(f.begin(`"op":"emit","name":"due","stream":"later","value":{"n":1},"atMs":%d`, later.UnixMilli())),
				f.get(f.begin(`"op":"step","name":"s"`)),
			}, ",") + "]"
			f.returns("%s", f.state)
		}
		s := h.connect(script{code: code, step: func(body) string {
			return fmt.Sprintf(`"start":[{"workflow":"w","id":"by-step","input":4,"signal":{"name":"s","input":5}}],"signal":[{"id":"by-step","name":"s","input":6}],`+
				`"append":[{"stream":"later","at":%q,"event":{"type":"due"}}]`, later.Format(time.RFC3339))
		}})
		h.start("r", "")
		other := h.outcome("r")
		h.returns("other", "[1,2,3]")
		h.returns("by-step", "[4,5,6]")
		want := fmt.Sprintf(`[{"id":"other","number":"%d"},null,"edri.not_found",null,null]`, h.outcome("other").Run.Number)
		equal(t, string(other.Result), want)
		equal(t, len(h.Stream("later")), 0)
		time.Sleep(2 * time.Minute)
		equal(t, len(h.Stream("later")), 2)
		s.cut()
		answer, trips, copies := h.replays("r", code)
		equal(t, fmt.Sprint(answer, trips <= 3, copies), fmt.Sprint(want, true, 1))
	})
}
