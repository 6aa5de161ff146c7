package simulator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows"
)

// These scenarios are too rare for the seeds of make test-all.

func (g *generator) failing(k kind) *part {
	p := g.part(k)
	p.fault = answerLost
	return p
}

// playScript plays an order whose steps take five seconds, with the acts of a script.
func playScript(t *testing.T, parts func(*generator) []*part, script func(*world)) {
	t.Parallel()
	g := newGenerator(0, time.Second)
	s := g.scenario(g.part(order, parts(g)...))
	for _, p := range where(s.program.walk(), (*part).isStep) {
		p.takes, p.onCancel = 5*time.Second, ignores
	}
	r := inWorld(t, s, func(w *world) {
		script(w)
		w.playActs()
	})
	if len(r.breaches) > 0 {
		t.Error(describe(s, r))
	}
}

// resetLater waits a minute, and tries to reset the first flow of a kind to its last event of a kind.
func (w *world) resetLater(flow kind, eventKind string) {
	w.pass(time.Minute)
	r := w.lastRun(w.program.find(flow)[0])
	events := r.events(eventKind)
	w.log("reset %v: %v", r, w.resetTo(r, events[len(events)-1], 0))
}

func TestRareMixedScenarios(t *testing.T) {
	t.Parallel()
	for name, seed := range map[string]uint64{
		"a reset run ends while a signal waits behind a replayed update": 40304,
		"a bulk retry repairs a spawned run, and starts its maker over":  67262,
		"a run starts over, and is canceled before it repeats its child": 68735,
		"a reset keeps a failure while a retry repeats the failed step":  95781,
	} {
		s := drawMixed(seed)
		if r := playMixed(t, s); len(r.breaches) > 0 {
			t.Errorf("%s: %s", name, describe(s, r))
		}
	}
}

func TestRareRepairsThatAcceptNoRisk(t *testing.T) {
	t.Parallel()
	for name, seed := range map[string]uint64{
		"a reset meets a paused child that a person has canceled":        7606,
		"a retry meets a canceled child that was reset":                  14489,
		"a reset keeps a cancel, and discards its refund":                15008,
		"a reset keeps the result that a retry has given a child":        1263,
		"a reset repeats a renamed step beside a step with its old name": 27024,
		"a reset meets a spawned run that was canceled and then reset":   32979,
	} {
		s := drawUnasked(seed)
		if r := playMixed(t, s); len(r.breaches) > 0 {
			t.Errorf("%s: %s", name, describe(s, r))
		}
	}
}

func TestAStepStaysInDoubtAfterAResetThatKeepsItsFailure(t *testing.T) {
	t.Parallel()
	s := drawMixed(20616)
	if r := playMixed(t, s); len(r.breaches) > 0 {
		t.Error(describe(s, r))
	}
}

func TestASecondRetryRunsAStepThatHasLostItsWorkers(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.failing(charge)} }, func(w *world) {
		w.do(act{verb: retry, after: time.Minute})
		w.do(act{verb: crash, after: time.Second})
		w.do(act{verb: crash, after: time.Second})
		w.do(act{verb: retry, after: time.Minute})
	})
}

func TestARetryKnowsThatAResetHasChangedTheIDOfAFailedStep(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.failing(charge)} }, func(w *world) {
		w.resetLater(order, workflows.KindStepFailed)
		w.do(act{verb: retryAll, after: time.Minute})
	})
}

func TestARetryContinuesAChildWhoseFailureAResetHasKept(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.part(child, g.failing(charge))} }, func(w *world) {
		w.resetLater(order, workflows.KindChildFailed)
		w.do(act{verb: endOutage, after: time.Minute})
		w.do(act{verb: retry, target: 1})
		w.pass(time.Minute)
		if r := w.lastRun(w.program.parts[0]); !r.is(workflows.Completed) {
			w.breach(notRetried, r.flow, "it is %s", r.Status)
		}
	})
}

func TestASecondResetKnowsTheCancelThatTheFirstHasKept(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.part(charge)} }, func(w *world) {
		w.do(act{verb: cancel, after: time.Second})
		w.resetLater(order, workflows.KindStepCompleted)
		w.resetLater(order, workflows.KindStarted)
	})
}

func TestAResetKnowsOfACanceledSpawn(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.part(spawn, g.part(charge), g.part(charge))} }, func(w *world) {
		w.do(act{verb: cancel, after: time.Second})
		w.resetLater(order, workflows.KindStarted)
	})
}

func TestAResetKnowsOfADismissedChildThatHasContinued(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.part(child, g.part(unawaited), g.part(continued))} }, func(w *world) {
		w.do(act{verb: dismiss, after: time.Second})
		w.resetLater(order, workflows.KindStarted)
	})
}

func TestTheResetOfACompletedChildWarnsThatItsParentKeepsTheResult(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.part(child, g.part(book), g.part(sleep))} }, func(w *world) {
		w.resetLater(child, workflows.KindStepCompleted)
		w.do(act{verb: cancel, after: time.Second / 2})
	})
}

func TestARetryKeepsTheRecordedIDOfAStoppedChildsFirstStep(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.part(child, g.part(charge))} }, func(w *world) {
		w.do(act{verb: terminate, target: 1, after: 2 * time.Second})
		w.do(act{verb: deploy, after: time.Minute})
		w.do(act{verb: retry})
	})
}

func TestARetryKeepsTheIDOfAStepThatWasCanceledInTheFirstSecond(t *testing.T) {
	t.Parallel()
	g := newGenerator(0, time.Second)
	step := g.part(charge)
	step.takes, step.onCancel = time.Second, stops
	s := g.scenario(g.part(order, g.part(child, step)))
	s.rules = rules7
	s.acts = []act{
		{verb: cancel, target: 1, after: time.Second / 2},
		{verb: deploy, after: time.Minute},
		{verb: retryAll, accept: workflows.RiskDecided},
	}
	r := playMixed(t, s)
	if len(r.breaches) > 0 || !slices.Contains(r.done, deploy) {
		t.Errorf("want a deploy and no breach, got:\n%s", strings.Join(r.lines, "\n"))
	}
}

func TestAChildThatIsTerminatedDuringItsFirstStepIsListed(t *testing.T) {
	t.Parallel()
	for rules, want := range map[version]bool{rules5: false, rules7: true} {
		g := newGenerator(0, time.Second)
		step := g.part(charge)
		step.takes = time.Minute
		flow := g.part(child, step)
		flow.onClose = workflows.CloseTerminate
		s := g.scenario(g.part(order, flow))
		s.rules = rules
		inWorld(t, s, func(w *world) {
			w.do(act{verb: terminate, after: time.Second / 2})
			w.pass(time.Minute)
			if r := w.lastRun(w.program.find(child)[0]); !r.is(workflows.Terminated) || r.listed != want {
				t.Errorf("rules %s: the child is %s, and listed is %v", rules, r.Status, r.listed)
			}
		})
	}
}

func TestAResetListsTheStepThatItInterrupts(t *testing.T) {
	t.Parallel()
	for rules, want := range map[version]bool{rules5: false, rules7: true} {
		g := newGenerator(0, time.Second)
		step := g.part(book)
		step.takes, step.onCancel = 90*time.Second, ignores
		s := g.scenario(g.part(order, step))
		s.rules = rules
		inWorld(t, s, func(w *world) {
			w.resetLater(order, workflows.KindStarted)
			w.pass(5 * time.Minute)
			old := w.runs[0]
			if old.Next == 0 || old.listed != want || old.leaves(unfinished.CallOpen) != want {
				t.Errorf("rules %s: the old run is %s, listed is %v, and it leaves %v", rules, old.Status, old.listed, old.details.Unfinished)
			}
		})
	}
}

func TestARestoreGivesAnOverdueRunOneMoreGracePeriod(t *testing.T) {
	t.Parallel()
	g := newGenerator(0, time.Second)
	step := g.part(charge)
	step.takes, step.onCancel, step.fault, step.pauses = time.Second, stops, refused, true
	root := g.part(order, step)
	root.limit = time.Minute
	s := g.scenario(root)
	s.rules = rules7
	inWorld(t, s, func(w *world) {
		w.do(act{verb: restore, after: 3 * time.Minute}) // The backup is made after half of that time.
		for _, want := range []workflows.Status{workflows.Running, workflows.TimedOut} {
			w.pass(grace * 2 / 3)
			if r := w.lastRun(w.program.parts[0]); !r.is(want) {
				t.Errorf("the run is %s, want %s", r.Status, want)
			}
		}
	})
}

// leavesOrder checks that a repair does not replace the order's run.
func (w *world) leavesOrder(repair func()) {
	before := w.lastRun(w.program.parts[0])
	repair()
	w.pass(time.Second)
	if after := w.lastRun(w.program.parts[0]); after.Number != before.Number {
		w.breach(bookedTwice, before.flow, "%v has replaced %v without a question", after, before)
	}
}

func TestABulkRetryDoesNotStartOverBesideALiveSpawn(t *testing.T) {
	playScript(t, func(g *generator) []*part {
		wait := g.part(sleep)
		wait.takes = 2 * time.Minute
		return []*part{g.part(spawn, wait, g.part(wire)), g.part(book), g.failing(charge)}
	}, func(w *world) {
		w.pass(time.Minute)
		w.leavesOrder(func() { w.do(act{verb: retryAll, accept: workflows.RiskRepeat}) })
	})
}

func TestAResetAmidOrAfterARefundHasTheRiskUndone(t *testing.T) {
	for _, after := range []time.Duration{7 * time.Second, time.Minute} {
		t.Run(after.String(), func(t *testing.T) {
			playScript(t, func(g *generator) []*part { return []*part{g.part(book), g.part(fail)} }, func(w *world) {
				w.pass(after)
				r := w.lastRun(w.program.parts[0])
				w.leavesOrder(func() { w.log("reset: %v", w.resetTo(r, r.events(workflows.KindStepCompleted)[0], 0)) })
			})
		})
	}
}

func TestAStepThatOutlastsTheRunsEndIsBookedOnceInAConfirmedRetry(t *testing.T) {
	t.Parallel()
	g := newGenerator(0, time.Minute)
	taking := func(p *part, minutes time.Duration) *part {
		p.takes, p.onCancel = minutes*time.Minute, ignores
		return p
	}
	endsLate := g.part(joinWait, taking(g.failing(charge), 1), taking(g.part(sleep), 10))
	beginsLate := g.part(series, taking(g.part(sleep), 9), taking(g.part(charge), 2))
	s := g.scenario(g.part(order, g.part(joinEnd, endsLate, beginsLate)))
	if r := playOneFailure(t, s); len(r.breaches) > 0 {
		t.Error(describe(s, r))
	}
}

func TestCancelingOneCopyOfASpawnLeavesTheOtherCopyFreeToRetry(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.part(spawn, g.failing(charge))} }, func(w *world) {
		w.resetLater(order, workflows.KindStarted)
		w.do(act{verb: cancel, after: time.Second})
		w.do(act{verb: retry, after: time.Minute})
	})
}

func TestAResetToAnEarlierFailureNamesTheAtMostOnceAttemptThatItDiscards(t *testing.T) {
	playScript(t, func(g *generator) []*part {
		p := g.part(wire)
		p.fault = refused
		return []*part{p}
	}, func(w *world) {
		repeat := act{verb: retryAll, after: time.Minute, accept: workflows.RiskRepeat}
		w.do(act{verb: endOutage, after: time.Minute})
		w.do(repeat)
		w.pass(time.Second)
		r := w.lastRun(w.program.parts[0])
		if err := w.resetTo(r, r.events(workflows.KindStepFailed)[0], 0); !strings.HasSuffix(fmt.Sprint(err), "--repeat wire1") {
			t.Errorf("got %v, want a refusal that names the step", err)
		}
	})
}

func TestAResetToAnEarlierFailureListsTheSuccessThatItDiscards(t *testing.T) {
	playScript(t, func(g *generator) []*part {
		p := g.part(book)
		p.fault = refused
		return []*part{p}
	}, func(w *world) {
		w.unasked, w.rules = true, rules7
		w.do(act{verb: endOutage, after: time.Minute})
		w.do(act{verb: retry})
		w.resetLater(order, workflows.KindStepFailed)
	})
}

func TestAResetWarnsOfARunningRefundWhoseResultARestoreHasLost(t *testing.T) {
	playScript(t, func(g *generator) []*part { return []*part{g.part(lock, g.part(charge))} }, func(w *world) {
		w.do(act{verb: restore, after: 26 * time.Second}) // The backup is taken at 13 s, during the refund.
		w.pass(3 * time.Second)
		r := w.lastRun(w.program.parts[0])
		w.must(w.resetTo(r, r.events(workflows.KindStepCompleted)[0], 0))
	})
}

func TestACallUnderAnotherLabelsIDIsOnlyASharedID(t *testing.T) {
	t.Parallel()
	g := newGenerator(0, time.Second)
	skipped, next := g.part(charge), g.part(charge)
	b := bank{report: new(report), balances: map[string]int{}}
	b.enter(call{id: "1", work: skipped})
	b.enter(call{id: "2", work: next})
	b.enter(call{id: "1", work: next})
	b.enter(call{id: "3", work: next})
	if got := b.report.breaches; len(got) != 2 || got[0].rule != sharedID || got[1].rule != bookedTwice {
		t.Errorf("got the breaches %v, want the shared id 1, and a second booking under the id 3", got)
	}
}

func TestARetryDoesNotRepeatTheWorkOfADroppedRequest(t *testing.T) {
	for name, after := range map[string]time.Duration{"before its answer": 2 * time.Second, "after its answer": time.Minute} {
		t.Run(name, func(t *testing.T) {
			playScript(t, func(g *generator) []*part {
				quote, pause := g.part(request), g.part(sleep)
				quote.takes, pause.takes = 10*time.Second, time.Second
				return []*part{g.part(joinCancel, quote, g.part(child, pause, g.part(fail)))}
			}, func(w *world) {
				w.do(act{verb: retryAll, after: after})
			})
		})
	}
}

func TestARetryRepeatsALostStepAfterAResetThatHasKeptTheLoss(t *testing.T) {
	playScript(t, func(g *generator) []*part {
		wait := g.part(sleep)
		wait.takes = 20 * time.Second
		return []*part{g.part(joinWait, wait, g.part(wire))}
	}, func(w *world) {
		w.do(act{verb: crash, after: time.Second})
		w.resetLater(order, workflows.KindWorkerLost)
		w.do(act{verb: retry, after: time.Minute, variant: 2}) // This variant repeats the wire.
		w.pass(time.Minute)
		if r := w.lastRun(w.program.parts[0]); !r.is(workflows.Completed) {
			w.breach(notRetried, r.flow, "it is %s", r.Status)
		}
	})
}
