package engine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/run"
)

// wrong returns the alarms that there are.
func (o *office) wrong() string {
	o.alarmed.Lock()
	defer o.alarmed.Unlock()
	var list []string
	for _, what := range o.alarms {
		list = append(list, what)
	}
	return strings.Join(list, "\n")
}

func (o *office) expectAlarm(parts ...string) {
	o.Helper()
	o.pass(alarmInterval)
	told := o.wrong()
	if len(parts) == 0 && told != "" {
		o.Errorf("there is an alarm: %s", told)
	}
	for _, part := range parts {
		if !strings.Contains(told, part) {
			o.Errorf("the alarm is %q, without %q", told, part)
		}
	}
}

func (o *office) stats() string {
	o.Helper()
	v := o.View()
	defer v.Close()
	s, err := o.engine.Stats(v)
	if err != nil {
		o.Fatalf("stats: %v", err)
	}
	return fmt.Sprintf("paused %d+%d, failing %d, failed %d", s.PausedByFailure, s.PausedByRequest, s.FailingSteps, s.Failures)
}

func (o *office) block(id string) {
	o.Helper()
	r := o.run(id)
	o.Must(advanceRunOp(&edriv1.AdvanceRun{
		Id: id, Number: r.Number, Advance: r.Advance + 1, Busy: true, Block: &edriv1.RunBlock{Reason: "divergence"},
	}))
}

func TestRunsThatAFailureHasPausedAreAnAlarm(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	o.join("w", 10)
	for _, id := range []string{"o-1", "o-2", "o-3", "o-4"} {
		o.begin(&edriv1.StartRun{Id: id, Type: "order"})
	}
	o.Must(pauseRun("o-3", true, "by a person"))
	o.expectAlarm()
	o.block("o-2")
	o.block("o-1")
	o.expectAlarm("workflow order: 2 runs are paused by a failure. The first is o-1/")
	equal(t, "stats", o.stats(), "paused 2+1, failing 0, failed 0")
	o.elect()
	o.join("w", 10)
	o.expectAlarm("2 runs are paused")
	equal(t, "stats of the next leader", o.stats(), "paused 2+1, failing 0, failed 0")
	o.Must(pauseRun("o-1", false, ""))
	o.Must(terminateRun("o-2", ""))
	o.expectAlarm()
	equal(t, "stats at last", o.stats(), "paused 0+1, failing 0, failed 0")
}

// failRecordOf is that of an attempt at a step that is tried again.
func failRecordOf(seq uint64, attempt int) *edriv1.RunRecord {
	r := ownRecord(run.KindStepFailed, fmt.Sprintf(`{"seq":%d,"name":"charge","attempt":%d,"error":{"type":"refused","message":"no \"card\""},"retry_in":"1s"}`, seq, attempt))
	r.Do = &edriv1.RunRecord_SetTimer{SetTimer: &edriv1.SetRunTimer{Seq: seq, After: int64(time.Second)}}
	return r
}

func TestStepsThatFailAgainAndAgainAreAnAlarm(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	o.join("w", 10)
	o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	entries := uint64(0)
	fail := func(attempt int) {
		o.mustStep("o-1", failRecordOf(1, attempt))
		o.pass(time.Second)
		o.ring()
		entries++
		o.mustStep("o-1", entryRecord(entries))
	}
	for attempt := 1; attempt < failedOften; attempt++ {
		fail(attempt)
	}
	o.expectAlarm()
	equal(t, "stats", o.stats(), "paused 0+0, failing 1, failed 9")
	fail(failedOften)
	o.expectAlarm("workflow order: 1 run has a failing step. The first is o-1/", `in step charge, with the error: refused: no "card"`)
	o.elect()
	o.join("w", 10)
	o.expectAlarm("1 run has a failing step")
	o.mustStep("o-1", ownRecord(run.KindStepCompleted, `{"seq":1,"name":"charge","attempt":11}`))
	o.expectAlarm()
	equal(t, "stats at last", o.stats(), "paused 0+0, failing 0, failed 10")

	o.mustStep("o-1", failRecordOf(2, 1)) // and its next attempt is far away
	o.expectAlarm()
	o.pass(failedLong)
	o.expectAlarm("1 run has a failing step")
	o.Must(terminateRun("o-1", ""))
	o.expectAlarm()
}

func TestRunsWithoutAWorkerAreAnAlarm(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	o.begin(&edriv1.StartRun{Id: "o-2", Type: "order"})
	o.expectAlarm()
	o.pass(unattendedLong)
	o.expectAlarm("workflow order, version 1: 2 runs wait for a worker, the first is o-1/", "no worker has this version")
	full := o.join("full", 1)
	o.expectAlarm("1 run waits", "its 1 worker is full")
	full.Heard(1)
	o.settle()
	o.expectAlarm()
}

// Of many workflows in trouble some are told by name.
func TestThereAreNotTooManyAlarms(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	for i := range maxAlarms + 5 {
		typ := fmt.Sprint("w", i)
		o.define(typ, 1)
		o.begin(&edriv1.StartRun{Id: typ, Type: typ})
	}
	o.expectAlarm()
	o.pass(unattendedLong)
	o.expectAlarm("5 more workflow alarms are")
	equal(t, "alarms", len(o.alarms), maxAlarms+1)
}

func TestAFailedStepMayLackItsNameAndError(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	for i, data := range []string{`{}`, `{"name":"charge","error":{"type":"refused"}}`, `{"name":7}`} {
		r := ownRecord(run.KindStepFailed, data)
		r.Do = failRecordOf(uint64(i+1), 1).Do
		o.mustStep("o-1", r)
	}
}
