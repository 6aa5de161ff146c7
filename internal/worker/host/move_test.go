package host_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func twoInARow(f *flow) {
	first := f.get(f.begin(`"op":"step","name":"first"`))
	f.returns("[%s,%s]", first, f.get(f.begin(`"op":"step","name":"second"`)))
}

func TestABusyWorkerMovesBetweenTwoSteps(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: twoInARow})
		h.start("running", "")
		step := s.next("step")
		s.say(`{"move":{}}`)
		synctest.Wait()
		h.start("waiting", "")
		synctest.Wait()
		began := time.Now()
		s.say(`{"result":{"id":%d,"value":"old host"}}`, step.ID)
		contains(t, s.next("bye").line, `"moved":true`)
		equal(t, time.Since(began), 0)
		for _, b := range s.skipped {
			if b.kind == "step" || b.kind == "cancel" {
				t.Errorf("got %s during the move", b.line)
			}
		}
		h.connect(script{code: twoInARow, step: func(b body) string { return fmt.Sprintf(`"value":%d`, b.Attempt) }})
		h.returns("running", `["old host",1]`)
		h.returns("waiting", `[1,1]`)
	})
}

func TestAWorkerWithALongStepStaysAndKeepsWorking(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: twoInARow})
		h.start("long", "")
		long := s.next("step")
		for i, wait := range []time.Duration{time.Second, 0} { // the second request is too early for another hold
			s.say(`{"move":{}}`)
			synctest.Wait()
			began := time.Now()
			h.start(fmt.Sprint("new", i), "")
			s.next("step")
			equal(t, time.Since(began), wait)
		}
		time.Sleep(time.Minute)
		s.say(`{"result":{"id":%d,"value":1}}`, long.ID)
		equal(t, s.next("step").Name, "second")
	})
}

func TestAStepWithOneAttemptPostponesAMove(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: onceThenAgain, step: echo})
		for _, id := range []string{"before", "after"} {
			h.start(id, "")
			h.returns(id, "[null,null]")
			s.say(`{"move":{}}`)
			time.Sleep(11 * time.Minute)
		}
		s.say(`{"move":{}}`)
		contains(t, s.next("bye").line, `"moved":true`)
	})
}

func TestAMoveRepeatsNoDelivery(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("order")
	const events = 60
	for range events {
		n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: "order", Source: "/test"}))
	}
	handled, hosts := map[string]bool{}, 0
	for ; len(handled) < events; hosts++ {
		s := n.connect(script{hello: `"subscriptions":[{"name":"order","concurrency":4}]`})
		for b := range s.in {
			switch b.kind {
			case "deliver":
				equal(t, b.Attempt, 1)
				equal(t, handled[string(b.Event)], false)
				handled[string(b.Event)] = true
				s.say(`{"move":{}}`)
				s.say(`{"ack":{"id":%d}}`, b.ID)
			case "ping":
				n.must(n.ctx.Err())
				s.say(`{"move":{}}`)
			case "abort", "bye":
				contains(t, b.line, `"moved":true`)
			}
		}
		n.must(n.ctx.Err())
	}
	equal(t, hosts > 1, true)
}
