package engine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/coretest"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// scheduled makes a schedule that starts runs of a workflow, and returns a function that
// triggers it.
func (p *plant) scheduled(overlap edriv1.ScheduleSpec_Overlap, start *edriv1.StartRun) (trigger func() *edriv1.ScheduleFired) {
	p.Helper()
	p.Must(&edriv1.Op{Op: &edriv1.Op_CreateSchedule{CreateSchedule: &edriv1.CreateSchedule{Name: "nightly", Spec: &edriv1.ScheduleSpec{
		Every: int64(time.Hour), Overlap: overlap,
		Action: &edriv1.ScheduleAction{Action: &edriv1.ScheduleAction_Start{Start: start}},
	}}}})
	return func() *edriv1.ScheduleFired {
		p.Helper()
		return p.Must(&edriv1.Op{Op: &edriv1.Op_TriggerSchedule{TriggerSchedule: &edriv1.TriggerSchedule{Name: "nightly"}}}).GetScheduleFired()
	}
}

func TestScheduleStartsRunsOneAfterTheOther(t *testing.T) {
	t.Parallel()
	var now int64
	p := newPlant(t, &now)
	p.define("report", 1)
	trigger := p.scheduled(edriv1.ScheduleSpec_SKIP, &edriv1.StartRun{Type: "report", Input: `{"of":"orders"}`})
	first := trigger()
	id := "nightly/" + first.Id
	equal(t, "status", p.run(id).Status, run.Running)
	equal(t, "position", first.Position, uint64(p.events("run/" + id)[0].Position))
	equal(t, "reason while it runs", trigger().Reason, "overlap")

	// A chain that continues as new is one run.
	next := ownRecord(run.KindContinued, `{}`)
	next.Do = &edriv1.RunRecord_End{End: &edriv1.EndRun{Status: edriv1.RunStatus_CONTINUED, Next: &edriv1.StartRun{Input: "1"}}}
	p.mustStep(id, next)
	equal(t, "reason while the next of its chain runs", trigger().Reason, "overlap")
	p.mustStep(id, completeRecord("1"))
	equal(t, "reason after its end", trigger().Reason, "")
}

func TestScheduledRunWaitsForTheOneBefore(t *testing.T) {
	t.Parallel()
	var now int64
	p := newPlant(t, &now)
	p.define("report", 1)
	trigger := p.scheduled(edriv1.ScheduleSpec_BUFFER_ONE, &edriv1.StartRun{Type: "report", Id: "report"})
	trigger()
	one := p.run("report").Number
	equal(t, "the second", trigger().Reason, "buffered")
	p.Must(&edriv1.Op{Op: &edriv1.Op_TerminateRun{TerminateRun: &edriv1.TerminateRun{Id: "report"}}})
	two := p.run("report")
	if two.Number == one || two.Status != run.Running {
		t.Errorf("after the end of run %d there is %+v", one, two)
	}
	// A reset is not the end.
	equal(t, "the third", trigger().Reason, "buffered")
	end := uint64(two.History[0].To)
	p.Must(&edriv1.Op{Op: &edriv1.Op_ResetRun{ResetRun: &edriv1.ResetRun{Id: "report", Revision: end, DropSignals: true}}})
	three := p.run("report")
	equal(t, "status after the reset", three.Status, run.Running)
	equal(t, "the fourth", trigger().Reason, "buffer is full")
	p.Must(&edriv1.Op{Op: &edriv1.Op_TerminateRun{TerminateRun: &edriv1.TerminateRun{Id: "report"}}})
	if four := p.run("report"); four.Number == three.Number || four.Status != run.Running {
		t.Errorf("after the end of run %d there is %+v", three.Number, four)
	}
}

func TestScheduledRunCancelsTheOneBefore(t *testing.T) {
	t.Parallel()
	var now int64
	p := newPlant(t, &now)
	p.define("report", 1)
	trigger := p.scheduled(edriv1.ScheduleSpec_CANCEL_OTHER, &edriv1.StartRun{Type: "report"})
	first := "nightly/" + trigger().Id
	trigger()
	equal(t, "inbox of the first", p.inbox(first), `1 cancel.requested {"reason":"another run of the schedule takes its place"}`)
	p.mustStep(first, entryRecord(1), completeRecord("1"))
}

// A run knows the time for which it was started, and so does the run that continues it: a run
// that is late, or makes up for a day that has passed, is not of the day on which it runs.
func TestScheduledRunKnowsItsTime(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]string{1: "", 2: "2026-01-01T00:00:00Z"} {
		var now int64
		p := newPlant(t, &now)
		p.Apply(core.FeatureCommit(level, 0))
		p.define("report", 1)
		id := "nightly/" + p.scheduled(edriv1.ScheduleSpec_SKIP, &edriv1.StartRun{Type: "report"})().Id
		chain := []string{"started", "continued", "reset"}
		for _, how := range chain {
			switch now += int64(time.Hour); how {
			case "continued":
				p.mustStep(id, continueRecord(&edriv1.StartRun{Input: "1"}))
			case "reset":
				p.Must(resetRun(id, 0, uint64(p.run(id).History[0].From)))
			}
			begun := struct {
				ScheduledFor string `json:"scheduled_for"`
			}{}
			first := p.run(id).History[0].From
			if err := json.Unmarshal(p.events("run/" + id)[first-1].Data, &begun); err != nil {
				t.Fatal(err)
			}
			equal(t, fmt.Sprintf("level %d, %s, in the history", level, how), begun.ScheduledFor, want)
			got := ""
			if at := p.detailsOf(p.run(id).Number).Scheduled; at != 0 {
				got = time.Unix(0, at).UTC().Format(time.RFC3339Nano)
			}
			equal(t, fmt.Sprintf("level %d, %s, in the state", level, how), got, want)
		}
		p.Reopen()
		p.check1(t)
	}
}

// The next run begins when the one that it takes the place of has cleaned up, and only the
// newest of those that came meanwhile.
func TestScheduledRunWaitsForTheCanceledOne(t *testing.T) {
	t.Parallel()
	for name, id := range map[string]string{"ids of their own": "", "one id": "report"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var now int64
			p := newPlant(t, &now)
			p.Apply(core.FeatureCommit(2, 0))
			p.define("report", 1)
			trigger := p.scheduled(edriv1.ScheduleSpec_CANCEL_OTHER, &edriv1.StartRun{Type: "report", Id: id})
			idOf := func(f *edriv1.ScheduleFired) string { return cmp.Or(id, "nightly/"+f.Id) }
			first := idOf(trigger())
			before := p.run(first).Number
			var last string
			for range 2 {
				fired := trigger()
				equal(t, "reason", fired.Reason, "buffered")
				last = idOf(fired)
			}
			equal(t, "inbox of the first", p.inbox(first), `1 cancel.requested {"reason":"another run of the schedule takes its place"}`)
			p.Reopen()
			p.mustStep(first, entryRecord(1), completeRecord("1"))
			if next := p.run(last); next.Number == before || next.Status != run.Running {
				t.Errorf("after the end of run %d there is %+v", before, next)
			}
			equal(t, "told of the other", len(p.events("schedule/nightly")), 1)
			p.check1(t)
		})
	}
}

// A chain is one run, also when runs that it has gone through are forgotten.
func TestScheduledRunReachesAChainWithGaps(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, c := range map[string]struct {
		count  uint64 // of ended runs that are kept
		forget []int  // of the chain, where 0 is the first
		reset  bool   // instead of the last continuation
		old    bool   // the chain was begun when it had no row of its own
	}{
		"no gap":             {},
		"no gap, old":        {old: true},
		"first":              {forget: []int{0}},
		"middle":             {forget: []int{1}},
		"all before":         {forget: []int{0, 1}},
		"by count":           {count: 1},
		"middle, reset":      {forget: []int{1}, reset: true},
		"all before, reset":  {forget: []int{0, 1}, reset: true},
		"by count and reset": {count: 1, reset: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var now int64
			p := newPlant(t, &now)
			p.Must(defineOp(&edriv1.DefineWorkflow{Name: "report", Version: 1, RetentionCount: c.count}))
			trigger := p.scheduled(edriv1.ScheduleSpec_CANCEL_OTHER, &edriv1.StartRun{Type: "report"})
			id := "nightly/" + trigger().Id
			chain := []uint64{p.run(id).Number}
			for range 2 {
				now++
				if c.reset && len(chain) == 2 {
					p.Must(resetRun(id, 0, uint64(p.run(id).History[0].From)))
				} else {
					p.mustStep(id, continueRecord(&edriv1.StartRun{}))
				}
				chain = append(chain, p.run(id).Number)
			}
			for _, i := range c.forget {
				p.Must(deleteRun(id, chain[i]))
			}
			if c.old {
				p.erase(rows.NumberKey(rows.KindChain, chain[0]))
			} else {
				p.check1(t)
			}
			now++
			trigger()
			equal(t, "inbox of the last", p.inbox(id), `1 cancel.requested {"reason":"another run of the schedule takes its place"}`)
			p.mustStep(id, entryRecord(1), completeRecord("1"))
			if !c.old {
				p.check1(t)
			}
		})
	}
}

// eraser is a machine whose operation deletes a row of the machine of workflows.
type eraser struct{}

func (eraser) Name() string               { return "eraser" }
func (eraser) Ops() (first, last uint32)  { return 90, 90 }
func (eraser) Check(uint32, []byte) error { return nil }
func (eraser) Apply(tx *core.Tx, _ uint32, key []byte) ([]byte, error) {
	tx.In(rows.Table).Delete(key)
	return nil, nil
}

// erase deletes a row, as if it had never been written.
func (p *plant) erase(key []byte) {
	p.Helper()
	mux, err := p.Machines.With(coretest.Machine(eraser{}))
	if err != nil {
		p.Fatalf("mux: %v", err)
	}
	p.Machines = mux
	p.Reopen()
	p.Apply(machinetest.LeaderCommit(90, key))
}

func TestScheduleTellsOfRunsThatCannotBeStarted(t *testing.T) {
	t.Parallel()
	var now int64
	p := newPlant(t, &now)
	trigger := p.scheduled(edriv1.ScheduleSpec_SKIP, &edriv1.StartRun{Type: "report"})
	equal(t, "reason", trigger().Reason, "not_found: there is no workflow report: no worker has ever defined it")
	equal(t, "told", p.events("schedule/nightly")[0].Type, "edri.schedule.failed")

	_, _, err := p.Check(&edriv1.Op{Op: &edriv1.Op_CreateSchedule{CreateSchedule: &edriv1.CreateSchedule{Name: "bad", Spec: &edriv1.ScheduleSpec{
		Every: int64(time.Hour), Action: &edriv1.ScheduleAction{Action: &edriv1.ScheduleAction_Start{Start: &edriv1.StartRun{Type: "report", Input: "{"}}},
	}}}})
	if err == nil || err.Error() != "invalid: action: start: input: is no JSON" {
		t.Errorf("a start whose input is no JSON: %v", err)
	}
}

func TestARetryBesideAnotherRunOfItsScheduleIsARisk(t *testing.T) {
	t.Parallel()
	for overlap, want := range map[edriv1.ScheduleSpec_Overlap]int{edriv1.ScheduleSpec_SKIP: 1, edriv1.ScheduleSpec_ALLOW: 0} {
		o := setupKeptFailures(t)
		trigger := o.scheduled(overlap, &edriv1.StartRun{Type: "order"})
		id := "nightly/" + trigger().Id
		o.failByStep(id)
		risks := func() int {
			plan, err := new(Engine).PlanRetry(t.Context(), o.Core.View, Retry{Run: id})
			equal(t, "the error", err, nil)
			return len(plan.Risks)
		}
		equal(t, "the risks alone", risks(), 0)
		trigger()
		equal(t, "the risks beside another run", risks(), want)
	}
}
