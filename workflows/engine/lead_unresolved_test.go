package engine

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/bulk"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

func setupIncident(t *testing.T) *office { return setupIncidentAt(t, feature.Floor) }

func setupIncidentAt(t *testing.T, level uint32) *office {
	o := setupOfficeAt(t, level)
	return o
}

func failedRecord(typ, message string) *edriv1.RunRecord {
	r := ownRecord(run.KindFailed, `{}`)
	r.Do = &edriv1.RunRecord_End{End: &edriv1.EndRun{Status: edriv1.RunStatus_FAILED, Error: string(history.Failure(typ, message)), Insist: true}}
	return r
}

func (p *plant) failRun(workflow, id, message string) {
	p.Helper()
	p.begin(&edriv1.StartRun{Id: id, Type: workflow})
	p.mustStep(id, failedRecord("bank", message))
}

func dismissRun(id string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_DismissRun{DismissRun: &edriv1.DismissRun{Id: id, Note: "refunded"}}}
}

func startBulkOp(m *edriv1.StartBulkRepair) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_StartBulkRepair{StartBulkRepair: m}}
}

// beside runs the leader's loop while f waits for it.
func (o *office) beside(f func()) {
	o.settle()
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	for {
		select {
		case <-done:
			return
		case <-o.d.inbox.Wake():
			_, err := o.d.step(o.d.inbox.Take())
			equal(o, "error of a step", err, nil)
		}
	}
}

func (o *office) unresolved() (list FailureList) {
	o.beside(func() {
		var err error
		list, err = o.engine.ListFailures(context.Background(), o.View, func(string) bool { return true })
		equal(o, "error of the list", err, nil)
	})
	return list
}

func TestOneCauseOfFailuresMakesOneAlarm(t *testing.T) {
	t.Parallel()
	o := setupIncident(t)
	o.define("refund", 1)
	for i := range failedMany - 1 {
		o.failRun("order", fmt.Sprint("o-", i), fmt.Sprintf("no answer for o-%d", i))
	}
	o.failRun("order", "other", "declined")
	o.expectAlarm()
	o.failRun("refund", "r-1", "no answer for ann@example.com")
	o.expectAlarm("workflows order, refund: 5 runs have failed. The first is o-0/", "with the error: bank: no answer for o-0")
	equal(t, "alarms", len(o.alarms), 1)
	equal(t, "counts", fmt.Sprint(o.unresolved().Counts), "[{order failed 5 4} {refund failed 1 1}]")
	o.Must(dismissRun("r-1"))
	o.expectAlarm()
	equal(t, "note", o.detailsOf(o.run("r-1").Number).Note, "dismissed by anonymous: refunded")

	for _, name := range []string{"ann", "bob", "cy"} {
		o.failRun("order", name, name+" is unknown")
	}
	o.expectAlarm("workflow order: 8 runs have failed")
	equal(t, "alarms for messages with names", len(o.alarms), 1)
}

func TestAStepThatKillsItsWorkerIsAnAlarmAtOnce(t *testing.T) {
	t.Parallel()
	o := setupIncident(t)
	o.begin(&edriv1.StartRun{Id: "unblamed", Type: "order"})
	o.mustStep("unblamed", failedRecord(run.ErrorWorkerLost, "the worker of step convert is gone"))
	o.expectAlarm()
	o.begin(&edriv1.StartRun{Id: "huge", Type: "order"})
	o.mustStep("huge", ownRecord(run.KindStepFailed, `{"seq":1,"name":"convert","error":{"type":"edri.worker_lost"},"suspect":"blamed"}`))
	o.mustStep("huge", failedRecord(run.ErrorWorkerLost, "the worker of step convert is gone"))
	o.expectAlarm("The first is huge/", "step convert", "probably kills its worker")
	o.Must(dismissRun("huge"))
	o.expectAlarm()
}

func TestARunIsNotBlamedForALaterRunWithItsID(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	first := o.begin(&edriv1.StartRun{Id: "o", Type: "order"})
	o.mustStep("o", failedRecord(run.ErrorWorkerLost, "gone"))
	o.begin(&edriv1.StartRun{Id: "o", Type: "order"})
	o.mustStep("o", ownRecord(run.KindStepFailed, `{"seq":1,"name":"convert","error":{"type":"edri.worker_lost"},"suspect":"blamed"}`))
	v := o.View()
	defer v.Close()
	if u, err := failures.UnresolvedOf(v, first); err != nil || u.Number != first || u.Blamed {
		t.Errorf("got %+v and %v, want a failure without blame", u, err)
	}
}

func TestALossBeforeTheLastOneIsReadIsNotNoted(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	number := o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	for range 2 {
		o.Apply(machinetest.LeaderCommit(ops.LoseRuns, runop.EncodeLose([]runop.Lost{{Number: number, Advance: 0}})))
	}
	equal(t, "inbox", o.inbox("o-1"), "1 worker.lost {}")
}

func TestAnAlarmLeavesOutTheTypeOfAPlainGoError(t *testing.T) {
	t.Parallel()
	o := setupIncident(t)
	for i := range failedMany {
		o.begin(&edriv1.StartRun{Id: fmt.Sprint(i), Type: "order"})
		o.mustStep(fmt.Sprint(i), failedRecord("error", "charge: error: POST"))
	}
	o.expectAlarm("with the error: charge: POST")
}

func TestAnOutageThatNamesItsCustomersMakesOneAlarm(t *testing.T) {
	t.Parallel()
	o := setupIncident(t)
	for _, name := range []string{"ann", "bob", "cy", "dee"} {
		for i := range failedMany {
			o.failRun("order", fmt.Sprint(name, i), "no answer for "+name)
		}
	}
	o.expectAlarm("workflow order: 20 runs have failed")
	equal(t, "alarms", len(o.alarms), 1)
}

func TestEachClassOfExceptionsHasItsAlarm(t *testing.T) {
	t.Parallel()
	o := setupIncident(t)
	classes := []string{"KeyError", "TypeError", "ValueError", "IndexError"}
	for _, class := range classes {
		o.begin(&edriv1.StartRun{Id: class, Type: "order"})
		o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: class, Advance: 1, Block: &edriv1.RunBlock{Reason: "panic", Details: `{"text":"app.py:7: ` + class + `: zip"}`}}))
	}
	o.expectAlarm(classes...)
}

func TestExceptionsAreGroupedByTheirTexts(t *testing.T) {
	t.Parallel()
	o := setupIncident(t)
	for i, text := range []string{"KeyError: 'zip'", "ZeroDivisionError: division by zero", "KeyError: 'zip'"} {
		id := fmt.Sprint("o-", i)
		o.begin(&edriv1.StartRun{Id: id, Type: "order"})
		o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: id, Advance: 1, Block: &edriv1.RunBlock{Reason: "panic", Details: `{"text":"/srv/app.py:7: ` + text + `"}`}}))
	}
	var got string
	for _, g := range o.unresolved().Groups {
		got += fmt.Sprintf("%s: %s; ", o.found(`failure_group = "`+g.ID+`"`), g.Example.Error)
	}
	equal(t, "groups", got, "o-2 o-0: KeyError: 'zip' (app.py:7); o-1: ZeroDivisionError: division by zero (app.py:7); ")
	equal(t, "by the text", o.found(`last_error contains "Zero" and last_error = "panic"`), "o-1")
}

func TestAFailedChildCountsOnlyIfItsParentHasEnded(t *testing.T) {
	t.Parallel()
	for _, level := range []uint32{feature.RetryNow, feature.ResolveFailures} {
		o := setupOfficeAt(t, level)
		o.begin(&edriv1.StartRun{Id: "parent", Type: "order"})
		for i, id := range []string{"early", "late"} {
			r := ownRecord(run.KindChildStarted, `{}`)
			r.Do = &edriv1.RunRecord_StartChild{StartChild: &edriv1.StartChildRun{Seq: uint64(i + 1), Start: &edriv1.StartRun{Id: id, Type: "order"}, OnClose: runop.CloseAbandon}}
			o.mustStep("parent", r)
		}
		for _, id := range []string{"early", "parent", "late"} {
			o.pass(time.Second)
			o.mustStep(id, failedRecord("bank", "down"))
		}
		equal(t, "unresolved", o.found("unresolved = true"), "late parent")
	}
}

func TestTheIndexOfFailuresAgreesWithTheRows(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		now := int64(start2026)
		o := &office{plant: openPlant(rt, t.TempDir(), func() int64 { return now }), now: &now}
		defer o.Core.Close()
		o.Apply(core.FeatureCommit(rapid.SampledFrom([]uint32{feature.ResolveFailures, feature.KeepFailures}).Draw(rt, "level"), 0))
		o.define("order", 1)
		o.elect()
		for range 40 {
			o.changeFailures(rt)
			o.settle()
			got, want := map[uint64]string{}, map[uint64]string{}
			for id, g := range o.d.troubles.index.groups {
				for _, r := range g.runs {
					got[r.number] += id
				}
			}
			v := o.View()
			page, _, err := List(v, time.Now(), "unresolved = true", 100, "")
			for _, r := range page {
				u, _ := failures.UnresolvedOf(v, r.Number)
				want[r.Number] = u.Group()
			}
			v.Close()
			if err != nil || !maps.Equal(got, want) {
				rt.Fatalf("the index has %v, the rows %v, %v", got, want, err)
			}
		}
	})
}

// changeFailures tries a random change, which may be refused.
func (o *office) changeFailures(rt *rapid.T) {
	id := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(rt, "id")
	start := startRunOp(&edriv1.StartRun{Id: id, Type: "order"})
	if o.found(`id = "`+id+`"`) == "" {
		o.Do(start)
	}
	r := o.run(id)
	rapid.SampledFrom([]func(){
		func() { o.Do(start) },
		func() { o.Do(o.owingAdvance(id)) },
		func() { o.step(id, failedRecord("bank", "down")) },
		func() { o.step(id, failRecordOf(1, 1)) },
		func() { o.step(id, ownRecord(run.KindStepCompleted, `{"seq":1,"attempt":2}`)) },
		func() {
			o.Do(advanceRunOp(&edriv1.AdvanceRun{Id: id, Advance: r.Advance + 1, Nonce: 1, Block: &edriv1.RunBlock{Reason: "stuck"}}))
		},
		func() { o.Do(pauseRun(id, false, "")) },
		func() { o.Do(terminateRun(id, "")) },
		func() { o.Do(dismissRun(id)) },
		func() { o.Do(&edriv1.Op{Op: &edriv1.Op_DeleteRun{DeleteRun: &edriv1.DeleteRun{Id: id}}}) },
		func() {
			o.Do(&edriv1.Op{Op: &edriv1.Op_ResetRun{ResetRun: &edriv1.ResetRun{Id: id, Revision: uint64(r.History[0].From), DropSignals: true}}})
		},
		o.elect,
	}).Draw(rt, "change")()
}

// repairFunc is a Repairer.
type repairFunc func(Unresolved) error

func (f repairFunc) Repair(_ context.Context, u Unresolved, _ bool, _ string) error { return f(u) }
func (repairFunc) Close() error                                                     { return nil }

// repairRounds lets a new leader work on bulk repairs, and describes the newest.
func (o *office) repairRounds(rounds int, repair repairFunc) string {
	o.elect()
	var mu sync.Mutex
	r := bulkRunner{engine: o.engine, node: o.plant, runs: map[uint64][]uint64{}, as: func(string) (Repairer, error) {
		return repairFunc(func(u Unresolved) error {
			mu.Lock()
			defer mu.Unlock()
			return repair(u)
		}), nil
	}}
	o.beside(func() {
		for range rounds {
			_, _ = r.round(context.Background()) // the progress shows an error
		}
	})
	p := o.unresolved().Repairs[0]
	return strings.TrimSpace(fmt.Sprintf("%s %d/%d refused %d %s", p.State, p.Done(), p.Total, p.Refused, p.RefusedID))
}

func TestABulkRepairOutlivesItsLeaderAndTakesEachRunOnce(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	o := setupIncident(t)
	for i := range 300 {
		o.begin(&edriv1.StartRun{Id: fmt.Sprint("o-", i), Type: "order"})
		o.block(fmt.Sprint("o-", i))
	}
	o.failRun("order", "other cause", "declined")
	o.begin(&edriv1.StartRun{Id: "fails later", Type: "order"})
	start := startBulkOp(&edriv1.StartBulkRepair{Workflow: "order", Group: o.unresolved().Groups[0].ID})
	equal(t, "a second click", o.Must(start).GetBulkRepairStarted().Number, o.Must(start).GetBulkRepairStarted().Number)
	o.pass(time.Second)
	o.block("fails later")

	retries, lost := map[string]int{}, "o-200"
	retry := func(u Unresolved) error {
		switch u.ID {
		case "o-7":
			return event.Errorf(event.CodeCheckFailed, "undecided")
		case lost:
			return event.Errorf(event.CodeNotLeader, "deposed")
		}
		retries[u.ID]++
		o.Must(pauseRun(u.ID, false, ""))
		o.block(u.ID) // the cause is still there
		return nil
	}
	equal(t, "the first leader", o.repairRounds(4, retry), "running 127/300 refused 1 o-7")
	lost = ""
	equal(t, "the second leader", o.repairRounds(4, retry), "finished 299/300 refused 1 o-7")
	equal(t, "retried runs", len(retries), 299)
	for id, n := range retries {
		equal(t, "retries of "+id, n, 1)
	}

	o.Must(start)
	deny := func(Unresolved) error { return event.Errorf(event.CodeDenied, "no right") }
	equal(t, "without the right", o.repairRounds(4, deny), "denied 0/301 refused 128 o-0")
	for range bulk.MaxKept {
		stop := &edriv1.StopBulkRepair{Workflow: "order", Number: o.Must(start).GetBulkRepairStarted().Number}
		o.Must(&edriv1.Op{Op: &edriv1.Op_StopBulkRepair{StopBulkRepair: stop}})
	}
	equal(t, "after a stop", o.repairRounds(2, deny), "stopped 0/0 refused 0")
	equal(t, "kept repairs", len(o.unresolved().Repairs), bulk.MaxKept)
}

func TestABulkRepairWaitsWhileTheClusterCannotServeIt(t *testing.T) {
	t.Parallel()
	o := setupIncident(t)
	o.failRun("order", "o-1", "down")
	o.Must(startBulkOp(&edriv1.StartBulkRepair{Workflow: "order"}))
	for _, code := range []event.Code{event.CodeUnavailable, event.CodeDeadlineExceeded, event.CodeSessionExpired, event.CodeNoSpace} {
		equal(t, string(code), o.repairRounds(2, func(Unresolved) error { return event.Errorf(code, "not now") }), "running 0/1 refused 0")
	}
	equal(t, "at last", o.repairRounds(1, func(Unresolved) error { return nil }), "finished 1/1 refused 0")
}
