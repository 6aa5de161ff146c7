package engine

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

func (c *census) unfinished(r *rows.Run) {
	if r.Marked(rows.MarkUnfinished) {
		c.need(rows.NumberKey(rows.KindUnfinished, r.Number))
	}
	if key := failures.UnfinishedIndex(r); key != nil {
		c.need(key)
	}
	if row := c.rows[string(failures.CompensatedKey(r))]; row != nil && rows.LastNumber(row) == r.Number {
		c.need(failures.CompensatedKey(r))
	}
}

func setupKeptFailures(t *testing.T) *office {
	o := setupOffice(t)
	return o
}

// expectCounts asks this leader, and then a new one.
func (o *office) expectCounts(want string) {
	o.Helper()
	for range 2 {
		equal(o, "unresolved", fmt.Sprint(o.unresolved().Counts), want)
		o.elect()
	}
}

// owingAdvance returns a run's next advance, which reports an owed refund.
func (o *office) owingAdvance(id string, records ...*edriv1.RunRecord) *edriv1.Op {
	owed := []*edriv1.UnfinishedWork{{Kind: unfinished.CompensationOwed, Name: "refund", Count: 1}}
	return advanceRunOp(&edriv1.AdvanceRun{Id: id, Advance: o.run(id).Advance + 1, Nonce: 1, Records: records, Unfinished: owed})
}

func (o *office) beginFamily(onClose edriv1.StartChildRun_OnClose) {
	o.begin(&edriv1.StartRun{Id: "parent", Type: "order"})
	o.mustStep("parent", startChildRecord(onClose))
}

func startChildRecord(onClose edriv1.StartChildRun_OnClose) *edriv1.RunRecord {
	r := ownRecord(run.KindChildStarted, `{}`)
	r.Do = &edriv1.RunRecord_StartChild{StartChild: &edriv1.StartChildRun{Seq: 1, Start: &edriv1.StartRun{Id: "child", Type: "order"}, OnClose: onClose}}
	return r
}

func TestOnlyAStartIfFailedResolvesTheLastFailureOfItsID(t *testing.T) {
	t.Parallel()
	o := setupIncidentAt(t, feature.ResolveFailures)
	o.failRun("order", "ann", "superseded before the upgrade")
	o.failRun("order", "ann", "down")
	o.Apply(core.FeatureCommit(feature.KeepFailures, 0))
	o.expectCounts("[{order failed 1 0}]")
	o.failRun("order", "ann", "down")
	o.failRun("order", "ann", "down")
	o.expectCounts("[{order failed 3 0}]")
	o.begin(&edriv1.StartRun{Id: "ann", Type: "order", Reuse: edriv1.StartRun_IF_FAILED})
	o.expectCounts("[{order failed 2 0}]")
	o.pass(runop.DefaultRetention + time.Hour)
	o.ring()
	equal(t, "forgotten", o.unresolved().Forgotten[0].Runs, 2)
}

func TestAParentDoesNotResolveAnAbandonedChild(t *testing.T) {
	t.Parallel()
	for onClose, want := range map[edriv1.StartChildRun_OnClose]string{runop.CloseAbandon: "child", runop.CloseTerminate: ""} {
		o := setupKeptFailures(t)
		o.beginFamily(onClose)
		o.mustStep("child", failedRecord("bank", "down"))
		equal(t, "unresolved", o.found("unresolved = true"), want)
	}
}

func TestAChildsFailureInTheInboxIsUnfinishedWork(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	o.beginFamily(runop.CloseTerminate)
	o.mustStep("child", failedRecord("bank", "down"))
	o.Must(terminateRun("parent", ""))
	equal(t, "unresolved", o.found("unresolved = true"), "parent")
}

func TestATerminatedChildThatOwesARefundIsUnresolved(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	o.beginFamily(runop.CloseTerminate)
	o.Must(o.owingAdvance("child"))
	o.expectCounts("[]")
	o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: "child", Advance: 2, Block: &edriv1.RunBlock{Reason: "divergence"}}))
	o.Must(terminateRun("parent", ""))
	o.pass(time.Second)
	o.ring()
	o.expectCounts("[{order unfinished 1 0}]")
	equal(t, "the text", o.unresolved().Groups[0].Example.Error, "compensation refund is owed")

	owing := o.run("child").Number
	o.Must(resetRun("child", 0, 1))
	o.Must(o.owingAdvance("child"))
	o.expectCounts("[{order unfinished 1 0}]") // the new run would refund only its own charge
	o.Must(&edriv1.Op{Op: &edriv1.Op_DismissRun{DismissRun: &edriv1.DismissRun{Id: "child", Number: owing}}})
	o.expectCounts("[]")
	o.Must(resetRun("child", 0, 1)) // an open run that starts over keeps its debt too
	o.expectCounts("[{order unfinished 1 0}]")
}

func TestAResetThatKeepsTheChargeTakesItsRefundAlong(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	o.begin(&edriv1.StartRun{Id: "ann", Type: "order"})
	o.Must(o.owingAdvance("ann", ownRecord(run.KindStepCompleted, `{"seq":1,"name":"charge"}`)))
	o.Must(resetRun("ann", 0, 2))
	o.expectCounts("[]")
	o.Must(terminateRun("ann", "before its first advance"))
	o.expectCounts("[{order unfinished 1 0}]")
	o.Must(dismissRun("ann"))
	o.expectCounts("[]")
}

func TestAParentDoesNotResolveTheUnfinishedWorkOfItsChild(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	o.beginFamily(runop.CloseTerminate)
	o.Must(o.owingAdvance("child", failedRecord("bank", "down")))
	o.expectCounts("[{order unfinished 1 0}]")
	o.Must(dismissRun("child"))
	o.expectCounts("[]")
}

func TestAnExpectedErrorCountsOnlyWithUnfinishedWork(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	declined := failedRecord("declined", "no funds")
	declined.GetEnd().Expected = true
	for range failedMany {
		o.begin(&edriv1.StartRun{Id: "clean", Type: "order"})
		o.mustStep("clean", declined)
		o.expectAlarm()
		o.begin(&edriv1.StartRun{Id: "owing", Type: "order"})
		o.Must(o.owingAdvance("owing", declined))
	}
	o.expectAlarm("workflow order: 5 runs have left unfinished work. The first is owing/", "compensation refund is owed")
}

func TestRetentionCountsTheFailuresThatItForgets(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	o.Must(&edriv1.Op{Op: &edriv1.Op_DefineWorkflow{DefineWorkflow: &edriv1.DefineWorkflow{Name: "pay", Version: 1, RetentionCount: 1}}})
	o.failRun("pay", "dismissed", "down")
	o.Must(dismissRun("dismissed"))
	o.failRun("pay", "deleted", "down")
	o.Must(&edriv1.Op{Op: &edriv1.Op_DeleteRun{DeleteRun: &edriv1.DeleteRun{Id: "deleted"}}})
	o.failRun("pay", "by count", "down")
	o.failRun("pay", "by count", "down")
	o.begin(&edriv1.StartRun{Id: "by age", Type: "pay"})
	o.Must(o.owingAdvance("by age"))
	o.Must(terminateRun("by age", ""))
	equal(t, "by count", o.unresolved().Forgotten[0].Runs, 2)
	o.pass(runop.DefaultRetention + time.Hour)
	o.ring()

	seen := &edriv1.DismissForgottenFailures{Workflow: "pay", Runs: 2}
	dismiss := &edriv1.Op{Op: &edriv1.Op_DismissForgottenFailures{DismissForgottenFailures: seen}}
	o.Must(dismiss)
	o.Do(dismiss)
	equal(t, "after two people have dismissed the first two", o.unresolved().Forgotten[0].Runs, 1)
	seen.Runs = 1
	o.Must(dismiss)
	equal(t, "counts", len(o.unresolved().Forgotten), 0)
}

func TestAStartWithTheCauseOfACompensatedRunIsWarnedAndListed(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	warning := func(id, cause string) string {
		return o.Must(startRunOp(&edriv1.StartRun{Id: id, Type: "order", Cause: cause, Reuse: edriv1.StartRun_IF_FAILED})).GetRunStarted().Warning
	}
	end := failedRecord("truck", "down")
	warning("o", "invoice-7")
	o.mustStep("o", end)
	equal(t, "after a plain failure", warning("o", "invoice-7"), "")
	end.Data = `{"compensated":true}`
	o.mustStep("o", end)
	equal(t, "with another cause", warning("o", "invoice-8"), "")
	equal(t, "after a compensation", warning("again", "invoice-7"), failures.CompensatedWarning)
	done := ownRecord(run.KindCompleted, `{}`)
	done.Do = &edriv1.RunRecord_End{End: &edriv1.EndRun{Status: edriv1.RunStatus_COMPLETED}}
	o.mustStep("again", done)
	equal(t, "unresolved", o.found("unresolved = true"), "again")
	o.pass(runop.DefaultRetention + time.Hour)
	o.ring()
	equal(t, "after the retention", warning("late", "invoice-7"), "")
}

func TestAResetLeavesAnInterruptedCallOnTheOldRun(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	left := []*edriv1.UnfinishedWork{{Kind: unfinished.CallInterrupted, Name: "charge", Count: 1}}
	o.begin(&edriv1.StartRun{Id: "ann", Type: "order"})
	o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: "ann", Advance: 1, Nonce: 1, Unfinished: left}))
	o.Must(terminateRun("ann", ""))
	o.Must(resetRun("ann", 0, 1))
	o.expectCounts("[{order unfinished 1 0}]")
}

func TestInterruptedCallsAreListedWithoutAnAlarm(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	left := []*edriv1.UnfinishedWork{{Kind: unfinished.CallInterrupted, Name: "charge", Count: 1}}
	for i := range failedMany {
		id := fmt.Sprint("o-", i)
		o.begin(&edriv1.StartRun{Id: id, Type: "order"})
		o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: id, Advance: 1, Nonce: 1, Unfinished: left}))
		o.Must(terminateRun(id, ""))
	}
	o.expectAlarm()
	o.expectCounts("[{order unfinished 5 0}]")
}

func TestInterruptedCallsFireNoAlert(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	for _, kind := range []string{unfinished.CallInterrupted, unfinished.CompensationOwed} {
		o.begin(&edriv1.StartRun{Id: kind, Type: "order"})
		o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: kind, Advance: 1, Nonce: 1, Unfinished: []*edriv1.UnfinishedWork{{Kind: kind, Count: 1}}}))
		o.Must(terminateRun(kind, ""))
	}
	o.expectAlarm()
	v := o.View()
	stats, err := o.engine.Stats(v)
	v.Close()
	if err != nil || stats.Unresolved != 1 {
		t.Errorf("got %d unresolved failures, %v; want 1", stats.Unresolved, err)
	}
}

func TestCallsThatTheGracePeriodHasCutShortRaiseAnAlarm(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	left := []*edriv1.UnfinishedWork{{Kind: unfinished.CallInterrupted, Name: "charge", Count: 1}}
	o.begin(&edriv1.StartRun{Id: "routine", Type: "order"})
	o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: "routine", Advance: 1, Nonce: 1, Unfinished: left}))
	o.Must(terminateRun("routine", ""))
	o.expectAlarm()
	for i := range failedMany {
		id := fmt.Sprint("o-", i)
		o.begin(&edriv1.StartRun{Id: id, Type: "order"})
		o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: id, Advance: 1, Nonce: 1, Unfinished: left, Records: []*edriv1.RunRecord{completeRecord("1")}}))
	}
	o.expectAlarm("5 runs", "grace period", "call charge was interrupted")
}
