package engine

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
)

// advance is an advance of a run, the next one, which a test may change.
func (p *plant) advance(id string, records ...*edriv1.RunRecord) *edriv1.AdvanceRun {
	r := p.run(id)
	return &edriv1.AdvanceRun{Id: id, Number: r.Number, Advance: r.Advance + 1, Nonce: r.Advance + 1000, Records: records}
}

func TestAStrictAdvanceHasSeenAllSignals(t *testing.T) {
	t.Parallel()
	p, now := setup(t)
	strict := func(records ...*edriv1.RunRecord) string {
		a := p.advance("o-1", records...)
		a.Strict = true
		return p.Code(advanceRunOp(a))
	}
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	equal(t, "with nothing there", strict(timerRecord(1, time.Second)), "")
	*now += int64(time.Second)
	p.ring()
	equal(t, "with a timer that fired", strict(ownRecord(run.KindVersionMarked, `{}`)), "")
	p.Must(signalRun("o-1", "s", ""))
	history := p.history("o-1", 0)
	equal(t, "with a signal", strict(ownRecord(run.KindVersionMarked, `{}`)), "check_failed")
	equal(t, "history", p.history("o-1", 0), history)
	equal(t, "consumed", strict(entryRecord(1), entryRecord(2)), "")
	p.Must(signalRun("o-1", "s", ""))
	end := completeRecord("1")
	end.GetEnd().Insist = true
	equal(t, "an end before a signal", strict(end), "check_failed")
	equal(t, "an end behind it", strict(entryRecord(3), end), "")
}

// A run keeps the rules of the worker that began it, also when it is reset or goes on as new.
func TestRunsKeepTheirRules(t *testing.T) {
	t.Parallel()
	for _, rules := range []uint32{1, 2} {
		p, _ := setup(t)
		p.Apply(core.FeatureCommit(2, 0))
		p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
		equal(t, "before its first advance", p.run("o-1").Rules, 0)
		first := p.advance("o-1", timerRecord(1, time.Hour))
		if rules == 2 {
			first.Rules = 2
		}
		p.Must(advanceRunOp(first))
		equal(t, "begun", p.run("o-1").Rules, rules)
		p.mustStep("o-1", timerRecord(2, time.Hour))
		equal(t, "later", p.run("o-1").Rules, rules)
		p.Must(resetRun("o-1", 0, 3))
		equal(t, "reset", p.run("o-1").Rules, rules)
		second := p.advance("o-1", timerRecord(1, time.Hour))
		second.Rules = 2 // of a worker that does not know better
		p.Must(advanceRunOp(second))
		equal(t, "reset and begun", p.run("o-1").Rules, rules)
		later := p.advance("o-1")
		later.Rules = 2
		if _, _, err := p.Check(advanceRunOp(later)); event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("rules that come later: %v", err)
		}
	}
}

// A worker that asks has all entries, also those that it was not sent yet.
func TestAWorkerAsksForEntries(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	a, b := o.join("a", 1), o.join("b", 0)
	number := o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	equal(t, "given", o.told(a), "assign o-1@0 []+1")
	a.Ask(number)
	equal(t, "nothing has come", o.told(a), fmt.Sprintf("all of %d", number))
	o.Must(signalRun("o-1", "s", ""))
	a.Ask(number)
	equal(t, "a signal has come", o.told(a), fmt.Sprintf("entries of %d [1:signal.received], all of %d", number, number))
	b.Ask(number)
	equal(t, "another worker's", o.told(b), fmt.Sprintf("all of %d", number))
	b.Ask(number + 1)
	equal(t, "of no run", o.told(b), fmt.Sprintf("all of %d", number+1))
}

// While the code of a run looks again, signals wait: for this run alone, and not for ever.
func TestSignalsWaitWhileARunLooksAgain(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	a := o.join("a", 9)
	number := o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	held := func(op uint32, m proto.Message) bool {
		t.Helper()
		body, err := proto.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		if !o.engine.admits(op) {
			return false
		}
		refused := o.engine.admit(op, body)
		if refused != nil && !IsLooking(refused) {
			t.Errorf("refused by %v", refused)
		}
		return refused != nil
	}
	signal := &edriv1.SignalRun{Id: "o-1", Signal: &edriv1.RunSignal{Name: "s"}}
	start := &edriv1.StartRun{Id: "o-1", Type: "order", Conflict: edriv1.StartRun_USE, Signal: signal.Signal}
	equal(t, "at first", held(ops.SignalRun, signal), false)
	refused := event.Errorf(event.CodeCheckFailed, "a signal has come")
	refused.Stream = run.HistoryStream("o-1")
	look := func() { a.Advanced(run.Advanced{Number: number, Advance: 1, Err: refused}) }
	look()
	equal(t, "a signal", held(ops.SignalRun, signal), true)
	equal(t, "an update", held(ops.UpdateRun, &edriv1.UpdateRun{Id: "o-1", UpdateId: "u", Name: "u"}), true)
	equal(t, "a signal with a start", held(ops.StartRun, start), true)
	equal(t, "a start", held(ops.StartRun, &edriv1.StartRun{Id: "o-1", Type: "order"}), false)
	equal(t, "a cancel", held(ops.CancelRun, &edriv1.CancelRun{Id: "o-1"}), false)
	equal(t, "another run's", held(ops.SignalRun, &edriv1.SignalRun{Id: "o-2", Signal: signal.Signal}), false)
	a.Advanced(run.Advanced{Number: number, Advance: 1})
	equal(t, "after the look", held(ops.SignalRun, signal), false)
	look()
	*o.now += int64(holdTime)
	equal(t, "after a while", held(ops.SignalRun, signal), false)
}
