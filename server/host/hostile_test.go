package host_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/host"
	"github.com/edri-io/edri/workflows"
)

const mebibyte = 1 << 20

func returnsAtOnce(f *flow) { f.returns("1") }

// kept returns what the host keeps after the next tick.
func (h *harness) kept() int64 {
	time.Sleep(time.Second)
	synctest.Wait()
	_, bytes := h.host.Load()
	return bytes
}

func TestGarbageEndsItsConnectionWithTheReason(t *testing.T) {
	slow.Test(t)
	const hello = `{"hello":{"protocol":1,` + workflowW + "}}\n"
	for want, lines := range map[string]string{
		"hello must come first":            `{"ping":{}}`,
		"speaks protocol 1 and not 2":      `{"hello":{"protocol":2}}`,
		"no workflow and no subscription":  `{"hello":{"protocol":1}}`,
		"steps 10001":                      `{"hello":{"protocol":1,"steps":10001,` + workflowW + `}}`,
		"versions count from 1":            `{"hello":{"protocol":1,"defaults":"0.7","workflows":[{"name":"w"}]}}`,
		"is given twice":                   `{"hello":{"protocol":1,"defaults":"0.7","workflows":[{"name":"w","version":1},{"name":"w","version":1}]}}`,
		"concurrency -1":                   `{"hello":{"protocol":1,"subscriptions":[{"name":"s","concurrency":-1}]}}`,
		"a second hello":                   hello + hello,
		"no known message":                 hello + `{"fly":{}}`,
		"has 2 messages":                   hello + `{"ping":{},"bye":{}}`,
		"has 0 messages":                   hello + `{"did":null}`,
		"not UTF-8":                        hello + "{\"result\":{\"value\":\"\xff\"}}",
		"cannot unmarshal":                 hello + `{"did":{"copy":-1}}`,
		"exceeded max depth":               hello + `{"result":{"value":` + strings.Repeat("[", 20_000),
		"names no subscription":            hello + `{"ack":{"id":1}}`,
		"more than 10000 items":            hello + `{"did":{"do":[` + strings.Repeat("{},", 10_000) + `{}]}}`,
		"a list has more than":             hello + `{"ack":{"append":[` + strings.Repeat("{},", 10_000) + `{}]}}`,
		"line has more than 8388608 bytes": hello + strings.Repeat("x", 8*mebibyte+1),
	} {
		t.Run(want, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				s := h.dial(t.Context(), script{})
				s.say("%s", lines)
				bye := s.next("bye")
				contains(t, bye.Message, want)
				equal(t, fmt.Sprint(bye.Code, " ", bye.Retry, " ", h.kept()), "invalid false 0")
			})
		})
	}
}

func TestAConnectionWithoutAHelloEnds(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		near, far := net.Pipe()
		go func() {
			for _, err := near.Write([]byte(" ")); err == nil; _, err = near.Write([]byte(" ")) {
				time.Sleep(100 * time.Millisecond)
			}
		}()
		began := time.Now()
		contains(t, fmt.Sprint(h.host.Serve(t.Context(), far, h.Cluster)), "silent for 5 s")
		equal(t, time.Since(began), 6*time.Second) // the last second is for the bye, which nobody reads
		time.Sleep(time.Second)
	})
}

func TestAWorkerThatAnswersNothingGetsFewRunsAndLosesThem(t *testing.T) {
	slow.Test(t)
	inMemory(t, func(t *testing.T, h *harness) {
		idle := h.connect(script{})
		for i := range 300 {
			h.start(fmt.Sprint(i), "")
			synctest.Wait()
		}
		h.connect(script{hello: strings.Replace(workflowW, "i1", "i2", 1), code: returnsAtOnce})
		if _, ended := h.Runs(); ended < 100 {
			t.Errorf("the other worker has ended only %d of 300 runs", ended)
		}
		contains(t, idle.next("bye").Message, "answered no turn for 60 s")
		h.returns("0", "1")
	})
}

func TestADebuggerMayHoldAWorker(t *testing.T) {
	slow.Test(t)
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{mute: true})
		h.start("r", "")
		turn := s.next("turn")
		s.say(`{"ping":{"debug":true}}`)
		time.Sleep(10 * time.Minute)
		s.say(`{"did":{"copy":%d,"do":[{"op":"return","value":1}]}}`, turn.Copy)
		h.returns("r", "1")
		s.say(`{"ping":{}}`)
		contains(t, s.next("bye").Message, "silent for 5 s")
	})
}

func TestAWorkerThatDoesNotReadLosesItsConnection(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		near, far := net.Pipe()
		go func() {
			_, err := io.WriteString(near, `{"hello":{"protocol":1,`+workflowW+"}}\n")
			for ; err == nil; _, err = io.WriteString(near, `{"ping":{}}`+"\n") {
				time.Sleep(time.Second)
			}
		}()
		contains(t, fmt.Sprint(h.host.Serve(t.Context(), far, h.Cluster)), "has not read its connection for 60 s")
		time.Sleep(time.Second)
	})
}

func TestAFloodOfPingsIsReadSlowly(t *testing.T) {
	slow.Test(t)
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{})
		began := time.Now()
		s.say("%s"+`{"bye":{}}`, strings.Repeat(`{"ping":{}}`+"\n", 40_000))
		if s.next("bye"); time.Since(began) < time.Second {
			t.Errorf("40,000 pings were read in %v", time.Since(began))
		}
	})
}

func TestARunThatKeepsTooMuchIsPaused(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.host.SetLimits(4*mebibyte, 1<<30)
		h.connect(script{code: func(f *flow) {
			for i := 0; f.input == "1" && i < 2500; i++ {
				f.begin(`"op":"step","name":"s"`)
			}
			if f.input != "1" {
				f.returns("1")
			}
		}})
		h.start("greedy", "1")
		contains(t, h.paused(), "too much of the host's memory")
		h.start("modest", "2")
		h.returns("modest", "1")
	})
}

func TestAWorkerOverHalfItsBudgetGetsNoNewRuns(t *testing.T) {
	slow.Test(t)
	inMemory(t, func(t *testing.T, h *harness) {
		h.host.SetLimits(2*mebibyte, 1<<30)
		h.must(h.Define(t.Context(), workflows.Definition{Name: "w", Version: 1}))
		const runs = 150
		for i := range runs {
			h.start(fmt.Sprint(i), "")
		}
		input := strings.Repeat("x", 12_000)
		s := h.connect(script{hello: workflowW + `,"steps":5`, gap: time.Microsecond, code: func(f *flow) {
			f.returns("%s", f.get(f.begin(`"op":"step","name":"s","value":%q`, input)))
		}})
		if kept := h.kept(); kept < mebibyte || kept > mebibyte*3/2 {
			t.Errorf("the worker keeps %d bytes", kept)
		}
		for range runs {
			s.say(`{"result":{"id":%d,"value":1}}`, s.next("step").ID)
		}
		for i := range runs {
			h.returns(fmt.Sprint(i), "1")
		}
		if h.kept(); h.kept() > 1000 {
			t.Errorf("without runs, the host keeps %d bytes", h.kept())
		}
	})
}

func TestIdleRunsLeaveAFullWorker(t *testing.T) {
	slow.Test(t)
	inMemory(t, func(t *testing.T, h *harness) {
		h.host.SetLimits(4*mebibyte, 1<<30)
		h.connect(script{code: func(f *flow) { f.returns("%s", f.receive("end")) }})
		for i := range 12 {
			h.start(fmt.Sprint(i), "")
			h.signal(fmt.Sprint(i), "unread", `"`+strings.Repeat("x", 400_000)+`"`)
		}
		if kept := h.kept(); kept > 2*mebibyte {
			t.Errorf("idle runs keep %d bytes", kept)
		}
		h.signal("11", "end", "1")
		h.returns("11", "1")
	})
}

func TestAWorkerOverItsBudgetLosesOnlyItsOwnConnection(t *testing.T) {
	slow.Test(t)
	for name, limits := range map[string][2]int64{"its own": {4 * mebibyte, 1 << 30}, "its share": {1 << 30, 4 * mebibyte}} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				h.host.SetLimits(limits[0], limits[1])
				h.connect(script{hello: `"defaults":"0.7","workflows":[{"name":"other","version":1}]`, code: returnsAtOnce})
				s := h.connect(script{code: func(f *flow) {
					for range 100 {
						f.begin(`"op":"step","name":"s"`)
					}
				}})
				h.start("r", "")
				for range 100 {
					s.say(`{"beat":{"id":%d,"details":%q}}`, s.next("step").ID, strings.Repeat("x", 60_000))
				}
				bye := s.next("bye")
				equal(t, fmt.Sprint(bye.Code, " ", bye.Retry), "overloaded true")
				_, err := h.Start(workflows.Start{ID: "other", Type: "other"})
				h.must(err)
				h.returns("other", "1")
			})
		})
	}
}

var seedLines = []string{
	`{"hello":{"protocol":1,"held":[{"key":"00000000/1/1/1/1/x/w"}],` + workflowW + `}}`,
	`{"did":{"copy":1,"do":[{"op":"step","name":"s","retry":{"attempts":1,"factor":1e308},"totalMs":-1},{"op":"cancel","seq":1}],"awaits":["a"]}}`,
	`{"did":{"copy":1,"do":[{"op":"timer","ms":1},{"op":"request","name":"r"},{"op":"event","name":"e","match":{"":""},"after":"1"},{"op":"child","name":"w"}]}}`,
	`{"did":{"copy":1,"more":true,"do":[{"op":"version","name":"c"},{"op":"take","name":"s"},{"op":"upsert","attributes":{"shop":1}}]}}`,
	`{"did":{"copy":1,"do":[{"op":"step","name":"s"}]}}` + "\n" + `{"beat":{"id":2,"details":1}}` + "\n" + `{"result":{"id":2,"put":[{"key":"k"}]}}`,
	`{"did":{"copy":1,"do":[{"op":"continue","version":9}]}}`,
	`{"did":{"copy":1,"do":[{"op":"fail"}]}}` + "\n" + `{"crash":{"copy":1}}` + "\n" + `{"bye":{}}`,
}

func FuzzDecode(f *testing.F) {
	for _, line := range seedLines {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		if decoded, err := host.Decode(line); err == nil && decoded && !(json.Valid(line) && utf8.Valid(line)) {
			t.Errorf("%q is no JSON, and was accepted", line)
		}
	})
}

// Whatever a worker answers, the host neither panics nor hangs, and keeps nothing afterwards.
func FuzzConversation(f *testing.F) {
	for _, lines := range seedLines {
		f.Add(lines)
	}
	f.Fuzz(func(t *testing.T, lines string) {
		inMemory(t, func(t *testing.T, h *harness) {
			s := h.connect(script{})
			h.start("r", "1")
			h.signal("r", "s", "2")
			for line := range strings.SplitSeq(lines, "\n") {
				s.say("%s", line)
				synctest.Wait()
			}
			s.cut()
			h.conns.Wait()
			conns, bytes := h.host.Load()
			equal(t, conns+bytes, 0)
		})
	})
}
