package engine

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
)

// A run that waits for its delay has done nothing: canceled, it ends without a worker, and its
// id is free.
func TestDelayedRunIsCanceledAtOnce(t *testing.T) {
	t.Parallel()
	p, now := setup(t)
	p.Apply(core.FeatureCommit(2, 0))
	delayed := &edriv1.StartRun{Id: "o-1", Type: "order", Delay: int64(time.Hour), Timeout: int64(time.Hour)}
	number := p.begin(delayed)
	p.Must(signalRun("o-1", "s", "7"))
	p.Must(updateRun("o-1", "u", "n", ""))
	p.Must(pauseRun("o-1", true, ""))
	waiting := make(chan Outcome)
	go func() {
		o, err := p.engine.Await(context.Background(), p, "o-1", 0)
		if err != nil {
			t.Error(err)
		}
		waiting <- o
	}()
	p.Must(cancelRunOp("o-1", "enough"))
	equal(t, "who waits hears of", (<-waiting).Status, run.Canceled)
	equal(t, "history", p.history("o-1", number), "started paused canceled unhandled unhandled")
	equal(t, "failure", string(p.detailsOf(number).Failure), `{"type":"edri.canceled","message":"enough"}`)
	equal(t, "its end", string(p.events("run/o-1")[2].Data), `{"error":{"type":"edri.canceled","message":"enough"}}`)
	equal(t, "again", p.Code(cancelRunOp("o-1", "")), "run_ended")
	again := p.begin(delayed)
	*now += 2 * int64(time.Hour)
	p.ring() // the timers of the first are gone
	equal(t, "the next of the id", p.runOf("o-1", again).Status, run.Running)
	// A run that has begun may have something to clean up, whether a worker has it or not.
	p.Must(cancelRunOp("o-1", ""))
	equal(t, "once it has begun", p.inbox("o-1"), `1 cancel.requested {}`)
}

// It hears so of a child in the advance that cancels it, and may end by the same: its code has
// not missed the entries that this advance causes.
func TestDelayedChildIsCanceledAtOnce(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cancel := ownRecord(run.KindChildCanceled, `{"seq":1}`)
	cancel.Do = &edriv1.RunRecord_CancelChild{CancelChild: &edriv1.CancelChildRun{Seq: 1, Reason: "enough"}}
	for name, c := range map[string]struct {
		level   uint32
		records []*edriv1.RunRecord
		inbox   string
		child   run.Status
	}{
		"as before":                {1, []*edriv1.RunRecord{cancel}, "", run.Running},
		"by its parent":            {2, []*edriv1.RunRecord{cancel}, `1 child.failed {"seq":1,"status":"canceled","error":{"type":"edri.canceled","message":"enough"}}`, run.Canceled},
		"by a parent that ends":    {2, []*edriv1.RunRecord{cancel, completeRecord("1")}, "", run.Canceled},
		"by the end of its parent": {2, []*edriv1.RunRecord{completeRecord("1")}, "", run.Canceled},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, _ := setup(t)
			p.Apply(core.FeatureCommit(c.level, 0))
			p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
			p.mustStep("o-1", childRecord(1, &edriv1.StartRun{Id: "child", Type: "order", Delay: int64(time.Hour)}, edriv1.StartChildRun_CANCEL))
			p.mustStep("o-1", c.records...)
			p.ring()
			equal(t, "inbox of the parent", p.inbox("o-1"), c.inbox)
			equal(t, "the child", p.run("child").Status, c.child)
		})
	}
}

// A reset takes the delay over: it does not make the run begin.
func TestResetOfADelayedRunKeepsItsDelay(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]string{1: "timeout", 2: "delay"} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			t.Parallel()
			p, now := setup(t)
			p.Apply(core.FeatureCommit(level, 0))
			p.begin(&edriv1.StartRun{Id: "o-1", Type: "order", Delay: int64(time.Hour), Timeout: int64(time.Hour)})
			due := *now + int64(time.Hour)
			*now += int64(time.Minute)
			p.Must(resetRun("o-1", 0, 1))
			if level == 1 {
				due = *now + int64(time.Hour)
			}
			next := p.run("o-1")
			equal(t, "open", fmt.Sprint(p.detailsOf(next.Number).Open), fmt.Sprint([]Open{{Kind: map[string]OpenKind{"delay": OpenDelay, "timeout": OpenTimeout}[want], Due: due}}))
			if level == 1 {
				return
			}
			p.Must(cancelRunOp("o-1", ""))
			equal(t, "history when that is canceled", p.history("o-1", next.Number), "started reset canceled")
			// Who resets it then wants it to run.
			p.Must(resetRun("o-1", 0, 1))
			equal(t, "open", fmt.Sprint(p.detailsOf(p.run("o-1").Number).Open), fmt.Sprint([]Open{{Kind: OpenTimeout, Due: *now + int64(time.Hour)}}))
		})
	}
}

// A run may continue as one that begins later. It is canceled with the one before.
func TestDelayedContinuationOfACanceledRun(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(2, 0))
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.Must(cancelRunOp("o-1", ""))
	next := continueRecord(&edriv1.StartRun{Delay: int64(time.Hour)})
	next.GetEnd().Insist = true
	p.mustStep("o-1", next)
	last := p.run("o-1")
	equal(t, "status", last.Status, run.Canceled)
	equal(t, "history", p.history("o-1", last.Number), "started canceled")
}

// The next run of a schedule takes the place of one that has not begun at once.
func TestScheduleReplacesADelayedRun(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(2, 0))
	p.define("report", 1)
	trigger := p.scheduled(edriv1.ScheduleSpec_CANCEL_OTHER, &edriv1.StartRun{Type: "report", Id: "report", Delay: int64(time.Hour)})
	for range 3 {
		equal(t, "reason", trigger().Reason, "")
	}
	p.Must(cancelRunOp("report", "")) // by someone else
	equal(t, "reason after another's cancel", trigger().Reason, "")
	equal(t, "histories", len(p.events("run/report")), 4+3)
}
