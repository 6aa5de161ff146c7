package host_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/server/host"
	"github.com/edri-io/edri/workflows"
)

func onceThenAgain(f *flow) {
	once, other := f.begin(`"op":"step","name":"once","retry":{"attempts":1},"timeoutMs":60000`), f.begin(`"op":"step","name":"other"`)
	f.returns("[%s,%s]", f.get(once), f.get(other))
}

// twoSteps returns the next two steps, once first.
func twoSteps(s *sdk) (once, other body) {
	if once, other = s.next("step"), s.next("step"); once.Name != "once" {
		return other, once
	}
	return once, other
}

func holding(hello string, ageMs int, steps ...body) string {
	var held []string
	for _, b := range steps {
		held = append(held, fmt.Sprintf(`{"key":%q,"ageMs":%d}`, b.Key, ageMs))
	}
	return hello + `,"held":[` + strings.Join(held, ",") + `]`
}

func TestALostWorkerCommitsNoFailureOfItsOwn(t *testing.T) {
	for _, how := range []string{"cut", "silent", "garbage"} {
		t.Run(how, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				s := h.connect(script{code: onceThenAgain, mute: how == "silent"})
				h.start("r", "")
				twoSteps(s)
				began := time.Now()
				switch how {
				case "cut":
					s.cut()
				case "silent":
					contains(t, s.next("bye").line, "silent for 5 s", `"retry":true`)
					equal(t, time.Since(began), 6*time.Second)
				case "garbage":
					s.say("print('hello')")
					contains(t, s.next("bye").line, `"code":"invalid"`, "print('hello')")
				}
				h.connect(script{
					hello: strings.Replace(workflowW, "i1", "i2", 1), code: onceThenAgain,
					step: func(b body) string { return fmt.Sprintf(`"value":%d`, b.Attempt) },
				})
				h.returns("r", `["edri.outcome_unknown",2]`)
				equal(t, h.kinds("r"), "started step.started worker.lost step.completed completed")
			})
		})
	}
}

func TestAttemptsOutliveTheirHost(t *testing.T) {
	for _, how := range []string{"cut", "stopped", "frozen", "no instance"} {
		t.Run(how, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				hello := workflowW
				if how == "no instance" { // as after a change of the leader, which forgets the instances
					hello = strings.Replace(hello, "i1", "", 1)
				}
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				old := h.dial(ctx, script{hello: hello, code: onceThenAgain}).greet()
				synctest.Wait()
				h.start("r", "")
				once, other := twoSteps(old)
				time.Sleep(10 * time.Second)
				switch how {
				case "stopped":
					stop()
					contains(t, old.next("bye").line, "the host is stopping", `"retry":true`)
				case "frozen":
				default:
					old.cut()
				}
				synctest.Wait()

				s := h.connect(script{hello: holding(hello, 10_000, once, other), code: onceThenAgain})
				old.cut()
				once2, other2 := twoSteps(s)
				equal(t, fmt.Sprint(once2.Attach, other2.Attach, once2.Key, other2.Key), fmt.Sprint(true, true, once.Key, other.Key))
				time.Sleep(40 * time.Second)
				s.say(`{"result":{"id":%d,"value":1,"append":[{"stream":"out","event":{"type":"t"}}]}}`, once2.ID)
				equal(t, s.next("forget").Key, once.Key)
				s.say(`{"result":{"id":%d,"value":2}}`, other2.ID)
				h.returns("r", "[1,2]")
				equal(t, h.kinds("r"), "started step.started step.completed step.completed completed")
				equal(t, len(h.Stream("out")), 1)
			})
		})
	}
}

// A worker that stops together with its last host would otherwise wait to hand over a result that is committed.
func TestAStoppingHostConfirmsOnlyTheCommittedResults(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		s := h.dial(ctx, script{code: onceThenAgain}).greet()
		synctest.Wait()
		h.start("r", "")
		committed, _ := twoSteps(s)
		s.say(`{"result":{"id":%d,"value":1}}`, committed.ID)
		time.Sleep(100 * time.Millisecond) // less than a tick
		equal(t, h.kinds("r"), "started step.started step.completed")
		stop()
		s.next("bye")
		var forgotten []string
		for _, b := range s.skipped {
			if b.kind == "forget" {
				forgotten = append(forgotten, b.Key)
			}
		}
		equal(t, strings.Join(forgotten, " "), committed.Key)
	})
}

func TestAPlannedStopFailsNoStepWithOneAttempt(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		cluster := slowCommits{h.Cluster, workflows.KindStepStarted, make(chan struct{})}
		near, far := net.Pipe()
		h.conns.Go(func() { _ = h.host.Serve(ctx, far, cluster) })
		old := newSDK(t, near, script{code: onceThenAgain}).greet()
		synctest.Wait()
		h.start("early", "") // its start is being committed when the stop begins
		synctest.Wait()
		h.conns.Go(func() {
			h.host.FinishStarts(ctx)
			stop()
		})
		synctest.Wait()
		h.start("late", "")
		synctest.Wait()
		close(cluster.release)
		old.next("bye")
		var held []body
		for _, b := range old.skipped {
			if b.kind == "step" {
				equal(t, b.Run, "early")
				held = append(held, b)
			}
		}
		equal(t, h.kinds("late"), "started")

		h.host = host.New(slog.New(slog.DiscardHandler))
		h.connect(script{hello: holding(workflowW, 0, held...), code: onceThenAgain, step: func(body) string { return `"value":1` }})
		h.returns("early", "[1,1]")
		h.returns("late", "[1,1]")
	})
}

func TestAPlannedStopLeavesAStepWithOneAttemptThatHasNoSlot(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		const hello = workflowW + `,"steps":1`
		code := func(f *flow) {
			first, second := f.begin(`"op":"step","name":"a","retry":{"attempts":1}`), f.begin(`"op":"step","name":"b","retry":{"attempts":1}`)
			f.returns("[%s,%s]", f.get(first), f.get(second))
		}
		old := h.dial(ctx, script{hello: hello, code: code}).greet()
		synctest.Wait()
		h.start("r", "")
		running := old.next("step")
		finishing, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		h.host.FinishStarts(finishing)
		equal(t, finishing.Err(), nil)
		time.Sleep(10 * time.Millisecond) // the step's next start must be left to the next host
		stop()
		old.next("bye")

		h.host = host.New(slog.New(slog.DiscardHandler))
		h.connect(script{hello: holding(hello, 0, running), code: code, step: func(b body) string { return fmt.Sprintf(`"value":%d`, b.Attempt) }})
		h.returns("r", "[1,1]")
	})
}

func TestAnAttachedAttemptKeepsItsAge(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		old := h.connect(script{code: onceThenAgain})
		h.start("r", "")
		once, _ := twoSteps(old)
		old.cut()
		s := h.connect(script{hello: holding(workflowW, 45_000, once), code: onceThenAgain})
		began := time.Now()
		_, other := twoSteps(s)
		equal(t, fmt.Sprint(other.Attach, other.Attempt), "false 1") // the SDK has never got it
		equal(t, s.next("cancel").Reason, "timeout")
		equal(t, time.Since(began), 15*time.Second)
	})
}

func TestAnAttemptThatTheLastHostTimedOutIsATimeout(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		old := h.connect(script{code: onceThenAgain})
		h.start("r", "")
		once, _ := twoSteps(old)
		old.cut()
		h.connect(script{hello: holding(workflowW, 59_990, once), code: onceThenAgain, step: func(b body) string {
			if b.Attach {
				return `"error":{"type":"edri.canceled","final":true}`
			}
			return `"value":1`
		}})
		h.returns("r", `["edri.timeout",1]`)
	})
}

func TestHeldAttemptsThatNobodyNeedsAreForgotten(t *testing.T) {
	for _, why := range []string{"late", "ended", "committed", "other epoch", "other epoch of the same minute", "other workflow", "no key"} {
		t.Run(why, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				old := h.connect(script{code: onceThenAgain})
				h.start("r", "")
				_, other := twoSteps(old)
				switch why {
				case "ended":
					h.must(h.Terminate("r", ""))
				case "committed":
					old.say(`{"result":{"id":%d}}`, other.ID)
				case "other epoch":
					other.Key = "ff" + other.Key[2:]
				case "other epoch of the same minute":
					end := strings.LastIndex(other.Key, "/")
					other.Key = other.Key[:end-8] + "ffffffff" + other.Key[end:]
				case "other workflow":
					other.Key += "x"
				case "no key":
					other.Key = "00000000/1/x"
				}
				synctest.Wait()
				if old.cut(); why == "late" {
					time.Sleep(3 * time.Second)
				}
				s := h.connect(script{hello: holding(workflowW, 0, other), code: onceThenAgain, step: func(b body) string {
					if b.Attach {
						t.Errorf("%s was attached", b.Key)
					}
					return `"value":1`
				}})
				for s.next("forget").Key != other.Key {
				}
			})
		})
	}
}

func TestAttemptsOfAnOlderVersionOutliveTheirHost(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		both := `"defaults":"0.7","instance":"i1","workflows":[{"name":"w","version":1},{"name":"w","version":2}]`
		old := h.connect(script{code: onceThenAgain})
		h.start("r", "")
		once, other := twoSteps(old)
		old.cut()
		h.connect(script{hello: holding(both, 0, once, other), code: onceThenAgain, step: func(b body) string { return fmt.Sprintf(`"value":%t`, b.Attach) }})
		h.returns("r", "[true,true]")
	})
}

func TestAWorkerThatLosesItsHostWhileItStopsCommitsItsResults(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		old := h.connect(script{code: onceThenAgain})
		h.start("r", "")
		once, other := twoSteps(old)
		old.say(`{"bye":{}}`)
		synctest.Wait()
		old.cut()
		s := h.dial(t.Context(), script{hello: holding(workflowW, 0, once, other), code: onceThenAgain, step: func(b body) string {
			return fmt.Sprintf(`"value":%t`, b.Attach)
		}})
		s.say(`{"hello":{"protocol":1,%s}}`+"\n"+`{"bye":{}}`, s.hello)
		h.returns("r", "[true,true]")
		equal(t, s.next("bye").Code, "")
	})
}

func TestAttemptsOutliveTheLeader(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: onceThenAgain})
		h.start("r", "")
		once, other := twoSteps(s)
		h.CutSessions()
		s.say(`{"result":{"id":%d,"value":1}}`, once.ID)
		time.Sleep(time.Minute)
		s.say(`{"result":{"id":%d,"value":2}}`, other.ID)
		h.returns("r", "[1,2]")
		equal(t, s.copies(), 1)
	})
}

func TestALateResultDoesNotReachTheNextHolderOfItsRun(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) { f.returns("%s", f.get(f.begin(`"op":"step","name":"s"`))) }})
		h.start("r", "")
		first := s.next("step")
		h.must(h.Terminate("r", ""))
		_, err := h.Reset("r", 1)
		h.must(err)
		second := s.next("step")
		equal(t, s.next("forget").Key, first.Key)
		s.say(`{"result":{"id":%d,"value":"late","append":[{"stream":"out","event":{"type":"late"}}]}}`, first.ID)
		s.say(`{"result":{"id":%d,"value":"right"}}`, second.ID)
		h.returns("r", `"right"`)
		equal(t, len(h.Stream("out")), 0)
	})
}
