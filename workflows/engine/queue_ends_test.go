package engine

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
)

func (p *plant) wantUse(held, waiting uint64) {
	p.Helper()
	q := p.queue("imports")
	equal(p, "permits that are held, and runs that wait", [2]uint64{q.Held, q.Waiting}, [2]uint64{held, waiting})
}

func TestOnlyTheEndOfARunWithAPermitFreesOne(t *testing.T) {
	p, now := queued(t, &queueLimits{AtOnce: n32(2)})
	p.imports("a-1 a-2 a-3 a-4 a-5 a-6 a-7")
	timed := importOf("a-8", 0)
	timed.Timeout = int64(time.Minute)
	p.begin(timed)
	p.imports("a-9 a-10 a-11")

	p.Must(terminateRun("a-3", "")) // it waits
	p.Must(cancelRunOp("a-1", ""))  // its code has yet to end
	p.wantGoing("a-1 a-2")
	p.Must(terminateRun("a-1", ""))
	equal(t, "a second end", p.Code(terminateRun("a-1", "")), "run_ended")
	p.wantGoing("a-2 a-4")

	// In one commit: both holders, a run that has just got its permit, and a waiter.
	if r := p.Do(terminateRun("a-2", ""), terminateRun("a-4", ""), terminateRun("a-5", ""), cancelRunOp("a-9", "")); r.Error != nil {
		t.Fatal(r.Error)
	}
	p.wantGoing("a-6 a-7")
	p.mustStep("a-6", failRecord(`{"type":"broken"}`))
	p.wantGoing("a-7 a-8")

	p.lose("a-8")
	p.Reopen()
	*now += int64(time.Minute)
	p.ring()
	equal(t, "a-8", p.run("a-8").Status, run.TimedOut)
	p.wantGoing("a-7 a-10")
	p.wantUse(2, 1)
}

func TestTheEndOfAParentFreesThePermitsOfItsChildren(t *testing.T) {
	for _, onClose := range []edriv1.StartChildRun_OnClose{edriv1.StartChildRun_TERMINATE, edriv1.StartChildRun_CANCEL} {
		t.Run(onClose.String(), func(t *testing.T) {
			p, _ := queued(t, &queueLimits{AtOnce: n32(1)})
			p.begin(&edriv1.StartRun{Id: "parent", Type: "order"})
			var children []*edriv1.RunRecord
			for seq := range uint64(3) {
				children = append(children, childRecord(seq+1, importOf(fmt.Sprint("a-", seq), 0), onClose))
			}
			p.mustStep("parent", children...)
			p.imports("b-1 b-2")
			p.Must(terminateRun("parent", ""))
			p.ring()
			if onClose == edriv1.StartChildRun_CANCEL {
				p.wantGoing("a-0")
				p.mustStep("a-0", entryRecord(1), completeRecord("1"))
			}
			p.wantGoing("b-1")
			p.wantUse(1, 1)
		})
	}
}

func TestAScheduleCountsAWaitingRunAsOpen(t *testing.T) {
	for overlap, want := range map[edriv1.ScheduleSpec_Overlap]struct {
		first   run.Status
		waiting uint64
		runs    uint64
	}{
		edriv1.ScheduleSpec_SKIP:         {run.Running, 1, 1},
		edriv1.ScheduleSpec_BUFFER_ONE:   {run.Running, 1, 2},
		edriv1.ScheduleSpec_BUFFER_ALL:   {run.Running, 1, 3},
		edriv1.ScheduleSpec_CANCEL_OTHER: {run.Canceled, 1, 1},
		edriv1.ScheduleSpec_ALLOW:        {run.Running, 3, 3},
	} {
		t.Run(overlap.String(), func(t *testing.T) {
			p, _ := queued(t, &queueLimits{AtOnce: n32(1)})
			p.imports("holder")
			trigger := p.scheduled(overlap, &edriv1.StartRun{Type: "import", Priority: 2})
			first := "nightly/" + trigger().Id
			trigger()
			trigger()
			p.ring()
			equal(t, "the first run", p.run(first).Status, want.first)
			p.wantUse(1, want.waiting)
			p.order(9)
			equal(t, "runs of the schedule", p.queue("imports").Granted-1, want.runs)
			p.wantUse(0, 0)
		})
	}
}

func TestEachWayToStartKeepsThePriority(t *testing.T) {
	p, now := queued(t, &queueLimits{AtOnce: n32(1)})
	p.imports("holder plain")
	signaled := importOf("signaled", 1)
	signaled.Conflict, signaled.Signal = edriv1.StartRun_USE, &edriv1.RunSignal{Name: "s"}
	p.begin(signaled)
	delayed := importOf("delayed", 1)
	delayed.Delay = int64(time.Second)
	p.begin(delayed)
	p.scheduled(edriv1.ScheduleSpec_SKIP, importOf("scheduled", 1))()
	p.begin(&edriv1.StartRun{Id: "o", Type: "order", Priority: 1})
	p.mustStep("o", continuesRecord())
	spawn := ownRecord(run.KindRunStarted, `{"seq":2}`)
	spawn.Do = &edriv1.RunRecord_Send{Send: &edriv1.RunSend{Seq: 2, Op: &edriv1.RunSend_StartRun{StartRun: importOf("spawned", 0)}}}
	p.mustStep("o", childRecord(1, importOf("child", 0), 0), spawn)
	p.begin(importOf("reset", 1))
	p.Must(terminateRun("reset", ""))
	p.resetTo(&edriv1.ResetRun{Id: "reset", Revision: 1})
	*now += int64(time.Second)
	p.ring()
	v := p.Core.View()
	defer v.Close()
	for id, want := range map[string]int{"plain": 3, "signaled": 1, "delayed": 1, "scheduled": 1, "child": 1, "spawned": 1, "reset": 1} {
		if permits, err := PermitsOf(v, p.run(id).Number, 0); err != nil || len(permits) != 1 || permits[0].Priority != want {
			t.Errorf("%s waits for %+v, %v; want priority %d", id, permits, err, want)
		}
	}
}

func TestABacklogInOneQueueDoesNotHoldUpAnother(t *testing.T) {
	slow.Test(t)
	p, _ := queued(t, nil)
	p.Must(pauseQueueOf("imports", true))
	p.manyImports(2*queues.MaxTurns, func(i int) string { return fmt.Sprint("big-", i) })
	p.Must(pauseQueueOf("imports", false)) // more may go than one operation grants
	p.begin(&edriv1.StartRun{Id: "o", Type: "order"})
	p.mustStep("o", askRecord(1, &edriv1.DeclaredQueue{Name: "bank"}, "", 0))
	equal(t, "permits of the other queue", p.queue("bank").Held, 1)
	p.ring()
	p.wantUse(2*queues.MaxTurns, 0)
}
