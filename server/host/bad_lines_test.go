package host_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestABadCommandPausesOnlyItsRun(t *testing.T) {
	for want, commands := range map[string]string{
		"event paid: match./order has a wrong value (number): pass a": `{"op":"event","name":"paid","match":{"/order":4711}}`,
		"match has no value for /order of paid":                       `{"op":"event","name":"paid","match":{"/order":null}}`,
		"retry.attempts has a wrong value (number 3.0): pass an int":  `{"op":"clock"},{"op":"step","name":"s","retry":{"attempts":3.0}}`,
		"child w: id has a wrong value (number)":                      `{"op":"child","id":7,"name":"w"}`,
		"continue: version has a wrong value (number -1)":             `{"op":"continue","version":-1}`,
		"exceeded max depth":                                          `{"op":"return","value":` + strings.Repeat("[", 20_000),
		"not UTF-8":                                                   "{\"op\":\"return\",\"value\":\"\xff\"}",
	} {
		t.Run(want, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				s := h.connect(script{})
				h.start("odd", "")
				odd := s.next("turn").Copy
				s.say(`{"did":{"copy":%d,"more":true,"do":[%s]}}`+"\n"+`{"did":{"copy":%[1]d}}`, odd, commands)
				contains(t, h.paused(), want)
				contains(t, s.next("log").line, `"run":"odd"`, want)
				h.start("sound", "")
				s.say(`{"did":{"copy":%d,"do":[{"op":"return","value":1}]}}`, s.next("turn").Copy)
				h.returns("sound", "1")
			})
		})
	}
}

func TestARecordedWaitGoesOnWithoutAValueToMatch(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		waitsFor := func(value string) script {
			return script{code: func(f *flow) {
				f.begin(`"op":"event","name":"paid","match":{"/coupon":%s}`, value)
				f.returns("%s", f.receive("end"))
			}}
		}
		earlier := h.connect(waitsFor(`""`))
		h.start("r", "")
		synctest.Wait()
		earlier.cut()
		h.connect(waitsFor("null"))
		h.signal("r", "end", "1")
		h.returns("r", "1")
	})
}

func TestABadResultPausesOnlyItsRun(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) { f.returns("%s", f.get(f.begin(`"op":"step","name":"s"`))) }})
		h.start("sound", "")
		sound := s.next("step").ID
		h.start("odd", "")
		s.say(`{"result":{"error":{"type":404},"id":%d}}`, s.next("step").ID)
		contains(t, h.paused(), "error.type has a wrong value (number): pass a string")
		s.say("{\"beat\":{\"id\":%d,\"details\":\"\xff\"}}", sound)
		s.say(`{"result":{"id":%d,"value":1}}`, sound)
		h.returns("sound", "1")
	})
}

func TestALongLinePausesOnlyItsRun(t *testing.T) {
	slow.Test(t)
	for kind, lines := range map[string]string{
		"did":    `{"did":{"copy":%d,"do":[{"op":"step","name":"s","value":["%s",[1]]}],"more":true}}` + "\n" + `{"did":{"copy":%[1]d}}`,
		"crash":  `{"crash":{"copy":%d,"message":"%s"}}`,
		"result": `{"result":{"id":%d,"error":{"type":"%s"}}}`,
	} {
		t.Run(kind, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				s := h.connect(script{})
				h.start("odd", "")
				id := s.next("turn").Copy
				if kind == "result" {
					s.say(`{"did":{"copy":%d,"do":[{"op":"step","name":"s"}]}}`, id)
					id = s.next("step").ID
				}
				s.say(lines, id, strings.Repeat("x", 9<<20))
				contains(t, s.next("log").line, `"run":"odd"`)
				contains(t, h.paused(), "too_large")
				h.start("sound", "")
				s.say(`{"did":{"copy":%d,"do":[{"op":"return","value":1}]}}`, s.next("turn").Copy)
				h.returns("sound", "1")
			})
		})
	}
}

func TestABadAnswerFailsOnlyItsQuery(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{})
		h.start("r", "")
		s.say(`{"did":{"copy":%d}}`, s.next("turn").Copy)
		synctest.Wait()
		go func() { s.say(`{"did":{"copy":%d,"error":{"type":404}}}`, s.next("look").Copy) }()
		_, err := h.QueryRun(t.Context(), workflows.RunID{ID: "r"}, "q", nil)
		contains(t, fmt.Sprint(err), "error.type has a wrong value")
		h.signal("r", "end", "1")
		s.say(`{"did":{"copy":%d,"do":[{"op":"return","value":1}]}}`, s.next("turn").Copy)
		h.returns("r", "1")
	})
}

func TestABadSettlementFailsOnlyItsDelivery(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("order", "chat")
	s := n.connect(script{hello: `"subscriptions":[{"name":"order"},{"name":"chat","tunnels":1}]`})
	for want, line := range map[string]string{
		"put.0.key has a wrong value (number): pass a string": `{"ack":{"id":%d,"put":[{"key":7}]}}`,
		"too_large":             `{"park":{"id":%d,"reason":"` + strings.Repeat("x", 9<<20) + `"}}`,
		"more than 10000 items": `{"ack":{"id":%d,"ops":[` + strings.Repeat("{},", 10_000) + `{}]}}`,
	} {
		n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: "order", Source: "/test"}))
		s.say(line, s.next("deliver").ID)
		contains(t, s.next("log").line, want, `"position"`, "given up")
	}
	n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: "order", Source: "/test"}))
	s.say(`{"nak":{"id":%d,"delayMs":1e30}}`, s.next("deliver").ID)
	contains(t, s.next("log").line, "delayMs has a wrong value (number 1e30)")
	last := s.next("deliver")
	equal(t, last.Attempt, 2)

	tunnel, err := client.OpenTunnelEvent(n.ctx, n.Client, event.Event{Type: "chat"}, client.TunnelOptions{})
	n.must(err)
	defer tunnel.Close()
	s.say(`{"commit":{"id":%d,"put":[{"key":7}]}}`, s.next("deliver").ID)
	s.next("abort")
	contains(t, s.next("log").line, "commit is refused")

	s.say(`{"ack":{"id":%d,"append":[{"stream":"bills","event":{"type":"bill"}}]}}`, last.ID)
	n.first("bills")
}

func TestRefusedDetailsOfAHeartbeatPauseTheRun(t *testing.T) {
	for want, details := range map[string]string{
		"UTF-8":        "\"\xff\"",
		"more than":    `"` + strings.Repeat("x", 64<<10) + `"`,
		"levels deep,": strings.Repeat("[", 600) + strings.Repeat("]", 600),
	} {
		t.Run(want, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				s := h.connect(script{code: func(f *flow) { f.returns("%s", f.get(f.begin(`"op":"step","name":"s"`))) }})
				h.start("r", "")
				id := s.next("step").ID
				s.say(`{"beat":{"id":%d,"details":%s}}`, id, details)
				equal(t, s.next("cancel").Reason, "canceled")
				s.say(`{"result":{"id":%d,"error":{"type":"edri.canceled"}}}`, id)
				contains(t, h.paused(), "details of a heartbeat", want)
			})
		})
	}
}
