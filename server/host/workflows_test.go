package host_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

func TestTheConversationOfThePageTakesPlace(t *testing.T) {
	page, err := guide.Text("../../docs/internals/host-protocol.md")
	if err != nil {
		t.Fatal(err)
	}
	varies := regexp.MustCompile(`"(now|nowUs|seed|position|key|effectId)":[^,}]+`)
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.dial(t.Context(), script{})
		lines := regexp.MustCompile(`(?m)^([<>]) (\{"(\w+)".*)$`).FindAllStringSubmatch(string(page), -1)
		for _, line := range lines {
			if line[1] == "<" {
				s.say("%s", line[2])
				continue
			}
			got := strings.TrimSpace(s.next(line[3]).line)
			equal(t, varies.ReplaceAllString(got, "$1"), varies.ReplaceAllString(line[2], "$1"))
			if line[3] == "hello" {
				synctest.Wait()
				_, err := h.Start(workflows.Start{ID: "o-1", Type: "fulfil", Input: []byte(`{"total":7}`)})
				h.must(err)
			}
		}
		equal(t, len(lines), 12)
		h.returns("o-1", `"paid"`)
		equal(t, len(h.Stream("ledger")), 1)
	})
}

func TestStepsAreRetriedWithTheirHeartbeatsAndCommitTheirEffects(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) {
			f.returns("%s", f.get(f.begin(`"op":"step","name":"s","timeoutMs":10000,"heartbeatMs":3000,"retry":{"initialMs":500,"jitter":-1}`)))
		}})
		h.start("r", "")
		first := s.next("step")
		s.say(`{"beat":{"id":%d,"details":{"row":7}}}`, first.ID)
		began := time.Now()
		equal(t, s.next("cancel").Reason, "timeout")
		equal(t, time.Since(began), 3*time.Second)
		s.say(`{"result":{"id":%d,"value":"late","append":[{"stream":"out","event":{"type":"late"}}]}}`, first.ID)
		equal(t, s.next("forget").Key, first.Key)

		second := s.next("step")
		equal(t, time.Since(began), 3500*time.Millisecond)
		equal(t, fmt.Sprint(second.Attempt, string(second.Heartbeat), second.EffectID), fmt.Sprint(2, `{"row":7}`, first.EffectID))
		s.say(`{"result":{"id":%d,"error":{"type":"down"}}}`, second.ID)
		contains(t, s.next("log").line, `"level":"warn"`, `"message":"step failed"`, `"run":"r"`)
		s.say(`{"result":{"id":%d,"value":[1, 2],"append":[{"stream":"out","event":{"type":"done"}}],"put":[{"key":"k","value":"v"}]}}`, s.next("step").ID)
		h.returns("r", "[1,2]")
		out := h.Stream("out")
		key, _ := h.Key("default", "k")
		equal(t, fmt.Sprint(len(out), " ", out[0].Type, " ", out[0].Source, " ", string(key.Value)), "1 done /workflows/w v")
		equal(t, "r/"+out[0].ID, first.EffectID+"/0")
	})
}

func TestOperationsEndAsInGo(t *testing.T) {
	slow.Test(t)
	large := strings.Repeat("x", 1<<20)
	for name, c := range map[string]struct{ command, result, want string }{
		"final error":       {`"op":"step","name":"s"`, `"error":{"type":"no","final":true}`, `"no"`},
		"not retryable":     {`"op":"step","name":"s","retry":{"nonRetryable":["no"]}`, `"error":{"type":"no"}`, `"no"`},
		"no attempt left":   {`"op":"step","name":"s","retry":{"attempts":3}`, `"error":{}`, `"error"`},
		"all attempts":      {`"op":"step","name":"s","totalMs":5000`, `"error":{"type":"no"}`, `"edri.timeout"`},
		"no name":           {`"op":"step"`, "", `"edri.invalid"`},
		"large input":       {`"op":"step","name":"s","value":"` + large + `"`, "", `"edri.too_large"`},
		"large result":      {`"op":"step","name":"s"`, `"value":"` + large + `"`, `"edri.too_large"`},
		"invalid effect":    {`"op":"step","name":"s"`, `"append":[{"event":7}]`, `"edri.invalid"`},
		"refused effect":    {`"op":"step","name":"s","retry":{"attempts":2}`, `"append":[{"expected":9,"event":{"type":"t"}}]`, `"edri.refused"`},
		"failed check":      {`"op":"step","name":"s","retry":{"attempts":2}`, `"append":[{"stream":"a","expected":9,"checkOnly":true}]`, `"edri.refused"`},
		"empty check":       {`"op":"step","name":"s"`, `"append":[{"stream":"a","checkOnly":true}]`, `"edri.invalid"`},
		"check of the run":  {`"op":"step","name":"s"`, `"append":[{"stream":"run/r","expected":1,"checkOnly":true}]`, `"edri.invalid"`},
		"unknown option":    {`"op":"step","name":"s","colour":"red"`, `"value":1`, `1`},
		"timer":             {`"op":"timer","ms":0.5`, "", `null`},
		"endless timer":     {`"op":"timer","ms":1e300`, "", `"edri.invalid"`},
		"no response":       {`"op":"request","name":"ask","timeoutMs":100,"retry":{"attempts":2}`, "", `"edri.timeout"`},
		"invalid filter":    {`"op":"event","name":"e","filter":[1]`, "", `"edri.invalid"`},
		"unknown child":     {`"op":"child","name":"other"`, "", `"edri.not_found"`},
		"invalid policy":    {`"op":"child","name":"w","onClose":"eat"`, "", `"edri.invalid"`},
		"invalid attribute": {`"op":"child","name":"w","attributes":3`, "", `"edri.invalid"`},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				if name == "large result" {
					h.rules = replayrules.HashedIDs // a new run is paused instead
				}
				h.connect(script{code: func(f *flow) { f.returns("%s", f.get(f.begin("%s", c.command))) }, step: func(body) string { return c.result }})
				h.start("r", "")
				h.returns("r", c.want)
				answer, err := h.Query(t.Context(), "r", "q", nil) // by a replay
				equal(t, fmt.Sprint(string(answer), err), "null<nil>")
			})
		})
	}
}

func TestBadCommandsPauseOnlyTheirRun(t *testing.T) {
	for command, want := range map[string]string{
		`"op":"crash","message":"boom at app.py:3","stack":"trace"`: `panic {"text":"Error: boom at app.py:3","stack":"trace"}`,
		`"op":"crash","message":"no number","signal":"count"`:       `invalid signal {"reason":"no number","signal":"count"}`,
		`"op":"fly"`:                                       "command fly: this host does not know it",
		`"op":"take","name":"s"`:                           "the run has no signal",
		`"op":"answer","id":"u"`:                           "the run has no open update",
		`"op":"upsert","attributes":1`:                     "attributes: is a number",
		`"op":"version","name":"c","is":3,"min":1,"max":2`: "versions 1 to 2",
	} {
		t.Run(want, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				h.connect(script{code: func(f *flow) {
					if f.input == "1" {
						f.command("%s", command)
					}
					f.returns("7")
				}})
				h.start("bad", "1")
				contains(t, h.paused(), want)
				h.start("good", "2")
				h.returns("good", "7")
			})
		})
	}
}

func TestStuckCodePausesItsRunAndNotThoseBehindIt(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{})
		h.start("stuck", "")
		stuck := s.next("turn")
		h.start("behind", "")
		behind := s.next("turn")
		time.Sleep(30 * time.Second)
		s.say(`{"crash":{"copy":%d,"message":"blocks at app.py:9"}}`, stuck.Copy)
		s.say(`{"did":{"copy":%d,"do":[{"op":"return","value":1}]}}`, stuck.Copy)
		s.say(`{"did":{"copy":%d,"do":[{"op":"clock"}],"more":true}}`, behind.Copy)
		s.say(`{"did":{"copy":%d,"do":[{"op":"return","value":2}]}}`, behind.Copy)
		h.returns("behind", "2")
		equal(t, h.paused(), `stuck {"text":"blocks at app.py:9"}`)
	})
}

func TestQueriesUpdatesAndResultsFromOutsideAskTheCode(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) {
			f.state = `"waits"`
			f.state = f.get(f.begin(`"op":"step","name":"s"`))
			f.command(`"op":"drain"`)
			f.returns("%s", f.receive("end"))
		}})
		ctx := t.Context()
		said := func(answer json.RawMessage, err error) string { return fmt.Sprint(string(answer), " ", err) }
		h.start("r", "")
		step := s.next("step")
		equal(t, said(h.Query(ctx, "r", "q", 1)), `"waits" <nil>`)
		contains(t, said(h.Query(ctx, "r", "q", "bad")), "bad: query q")
		equal(t, said(h.Update(ctx, "r", "u", 5)), "5 <nil>")
		contains(t, said(h.Update(ctx, "r", "u", "bad")), "bad: update u")
		contains(t, said(h.Query(ctx, "r", run.QueryOpenSteps, map[string]string{"name": "s", "result": "bad"})), `"refusal":"result s"`)
		h.must(h.CompleteStep(ctx, "r", "s", 1, "by hand"))
		equal(t, s.next("cancel").Reason, "gone")
		equal(t, s.next("forget").Key, step.Key)
		equal(t, said(h.Update(ctx, "r", "u", 6)), "6 <nil>") // after the drain, the code only waits for a signal
		h.signal("r", "end", "1")
		h.returns("r", "1")
		equal(t, said(h.Query(ctx, "r", "q", 1)), `"by hand" <nil>`)
	})
}

func TestTheLogCallsAnExceptionByThatName(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) {
			f.command(`"op":"crash","message":"TypeError: no input"`)
			f.returns("7")
		}})
		h.start("r", "")
		contains(t, h.paused(), "panic")
		contains(t, s.next("log").line, "run is blocked", "exception")
	})
}

func TestACanceledStepMaySucceedAndIsCompensated(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) {
			pays, stops, timer := f.begin(`"op":"step","name":"pay"`), f.begin(`"op":"step","name":"stop"`), f.begin(`"op":"timer","ms":1e7`)
			f.until(func() bool { return f.cancel != nil })
			for _, seq := range []uint64{pays, stops, timer} {
				f.command(`"op":"cancel","seq":%d`, seq)
			}
			ended := "[" + f.get(pays) + "," + f.get(stops) + "]"
			f.command(`"op":"undo"`)
			f.get(f.begin(`"op":"step","name":"refund","value":%s`, ended))
			f.command(`"op":"fail","error":{"type":"edri.canceled","message":%q}`, f.cancel.Reason)
		}})
		h.start("r", "")
		one, other := s.next("step"), s.next("step")
		ids := map[string]uint64{one.Name: one.ID, other.Name: other.ID}
		h.must(h.Cancel("r", "too late"))
		equal(t, s.next("cancel").Reason+s.next("cancel").Reason, "canceledcanceled")
		s.say(`{"result":{"id":%d,"value":"paid"}}`, ids["pay"])
		s.say(`{"result":{"id":%d,"error":{"type":"edri.canceled"}}}`, ids["stop"])
		refund := s.next("step")
		equal(t, string(refund.Input), `["paid","edri.canceled"]`)
		s.say(`{"result":{"id":%d}}`, refund.ID)
		got := h.outcome("r")
		equal(t, fmt.Sprint(got.Status, " ", got.Err), "canceled edri.canceled: too late")
		contains(t, h.kinds("r"), "timer.canceled")
		var marked []string
		for _, e := range h.Stream(workflows.HistoryStream("r")) {
			if r := (run.StepRecord{}); json.Unmarshal(e.Data, &r) == nil && r.Compensation {
				marked = append(marked, r.Name)
			}
		}
		equal(t, strings.Join(marked, " "), "refund")
	})
}

func TestARunContinuesAsNewWithTheSignalsThatItHasNotTaken(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{code: func(f *flow) {
			if f.input == "" {
				f.command(`"op":"upsert","attributes":{"shop":"north"}`)
				f.command(`"op":"continue","value":%s`, f.receive("go"))
				return
			}
			f.returns("[%s,%s]", f.input, f.receive("kept"))
		}})
		h.start("r", "")
		h.signal("r", "kept", "2")
		h.signal("r", "go", "1")
		h.returns("r", "[1,2]")
		equal(t, h.Attributes("r")["shop"], "north")
	})
}

func TestARunWaitsForEventsAndChildren(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{code: func(f *flow) {
			if f.Start.Parent != "" {
				f.returns(`[%q,%s,%s]`, f.Start.ID, f.input, f.Start.Memo)
				return
			}
			after := f.Start.Position
			child := f.get(f.begin(`"op":"child","name":"w","id":"kid","value":1,"memo":2,"delayMs":1000`))
			var e struct{ Edristream, Data any }
			_ = json.Unmarshal([]byte(f.get(f.begin(`"op":"event","name":"paid","match":{"/n":"2"},"streamPrefix":"bank/","filter":{"exact":{"source":"/bank"}},"after":%q`, after))), &e)
			f.returns(`[%s,"%v"]`, child, e)
		}})
		h.start("r", "")
		for i, stream := range []string{"bank/a", "shop", "bank/b"} {
			h.Append(stream, event.Event{ID: stream, Source: "/bank", Type: "paid", DataContentType: "application/json", Data: fmt.Appendf(nil, `{"n":%d}`, min(i+1, 2))})
		}
		h.returns("r", `[["kid",1,2],"{bank/b map[n:2]}"]`)
	})
}

func TestAGracefulStopCommitsResultsAndCountsNoAttempt(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		code := func(f *flow) { f.returns("%s", f.get(f.begin(`"op":"step","name":"s"`))) }
		s := h.connect(script{code: code, hello: workflowW + `,"graceMs":20000`})
		h.start("quick", "")
		quick := s.next("step")
		h.start("slow", "")
		slow := s.next("step")
		s.say(`{"bye":{}}`)
		time.Sleep(19 * time.Second)
		s.say(`{"result":{"id":%d,"value":1}}`, quick.ID)
		h.returns("quick", "1")
		equal(t, s.next("cancel").Reason, "shutdown")
		s.say(`{"result":{"id":%d,"error":{"type":"edri.canceled"}}}`, slow.ID)
		equal(t, s.next("bye").line, `{"bye":{}}`+"\n")
		h.connect(script{code: code, step: func(b body) string { return fmt.Sprintf(`"value":%d`, b.Attempt) }})
		h.returns("slow", "1")
		equal(t, h.kinds("slow"), "started step.completed completed")
	})
}

func TestACrashBetweenTurnsPausesTheRunAtItsNextTurn(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) { f.returns("%s", f.receive("end")) }})
		h.start("r", "")
		synctest.Wait()
		s.say(`{"crash":{"copy":1,"message":"went on by itself"}}`)
		synctest.Wait()
		h.signal("r", "end", "1")
		contains(t, h.paused(), "went on by itself")
	})
}
