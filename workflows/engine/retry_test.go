package engine

import (
	"cmp"
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rights"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// failByStep ends a run by the failure of its step number 2.
func (p *plant) failByStep(id string) {
	p.Helper()
	p.mustStep(id, ownRecord(run.KindStepFailed, `{"seq":2,"name":"mail","asked":2,"error":{"type":"down"}}`), failRecord(`{"type":"down"}`))
}

// plannedRetry returns the operation that a node would propose.
func (p *plant) plannedRetry(id string) *edriv1.Op {
	p.Helper()
	plan, err := new(Engine).PlanRetry(context.Background(), p.Core.View, Retry{Run: id, Accept: run.RiskDecided})
	if err != nil {
		p.Fatalf("plan the retry: %v", err)
	}
	body, err := plan.Op()
	m := new(edriv1.ResetRun)
	if err := cmp.Or(err, proto.Unmarshal(body, m)); err != nil {
		p.Fatalf("plan the retry: %v", err)
	}
	return resetRunOp(m)
}

func plantAtLevel(t *testing.T, level uint32) *plant {
	t.Parallel()
	p := newPlant(t, new(int64))
	p.Apply(core.FeatureCommit(level, 0))
	p.define("report", 1)
	return p
}

func TestARetriedRunCountsForItsSchedule(t *testing.T) {
	t.Parallel()
	for name, id := range map[string]string{"ids of their own": "", "one id": "report"} {
		t.Run(name, func(t *testing.T) {
			p := plantAtLevel(t, feature.RetryContinues)
			trigger := p.scheduled(edriv1.ScheduleSpec_SKIP, &edriv1.StartRun{Type: "report", Id: id})
			trigger()
			run := cmp.Or(id, p.onlyRun())
			p.failByStep(run)
			p.Must(p.plannedRetry(run))
			equal(t, "while it is open", trigger().Reason, "overlap")
			p.mustStep(run, completeRecord("1"))
			equal(t, "after its end", trigger().Reason, "")
		})
	}
}

func (p *plant) onlyRun() string {
	v := p.Core.View()
	defer v.Close()
	it := v.Scan(rows.Table, []byte{rows.KindID}, []byte{rows.KindID + 1}, false)
	defer it.Close()
	it.Next()
	return string(it.Key()[1:])
}

// A run that failed before the upgrade has all that its retry needs.
func TestARunThatFailedAtLevel4IsRetried(t *testing.T) {
	p := plantAtLevel(t, 4)
	p.Must(&edriv1.Op{Op: &edriv1.Op_StartRun{StartRun: &edriv1.StartRun{Id: "r", Type: "report"}}})
	child := childRecord(1, &edriv1.StartRun{Id: "c", Type: "report"}, edriv1.StartChildRun_ABANDON)
	child.Data = `{"seq":1,"id":"c","type":"report","on_close":"abandon"}`
	p.mustStep("r", child)
	p.failByStep("r")
	p.Apply(core.FeatureCommit(feature.Floor, 0))

	stale := p.plannedRetry("r")
	p.mustStep("c", completeRecord("7"))
	if p.Do(stale).GetError() == nil {
		t.Fatal("a plan was executed although its child has ended since")
	}
	first := p.run("c").Number
	p.Must(p.plannedRetry("r"))
	p.Reopen()
	p.mustStep("r", child, timerRecord(3, time.Hour))
	equal(t, "inbox", p.inbox("r"), `1 child.completed {"seq":1,"status":"completed","result":7}`)
	equal(t, "the child's run", p.run("c").Number, first)
}

func FuzzRetryPlansAreDecodedOrRefused(f *testing.F) {
	child := &runop.Reset{Target: rows.Target{ID: []byte("c"), Number: 2}, Revision: 1, Through: 2, Retry: new(runop.RetryPlan)}
	f.Add((&runop.Reset{Target: rows.Target{ID: []byte("r"), Number: 1}, Revision: 1, Through: 2, Retry: &runop.RetryPlan{
		Work:    []runop.KeptWork{{Seq: 1, Mode: runop.KeptAsIs, Child: 2, Retry: child}},
		Entries: []rows.Entry{{Kind: []byte(run.KindTimerFired), Data: history.SeqData(2)}},
	}}).Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		o, err := runop.DecodeReset(b)
		if err != nil || runop.CheckReset(o) != nil {
			return
		}
		again, err := runop.DecodeReset(o.Encode())
		if err != nil || string(again.Encode()) != string(o.Encode()) {
			t.Errorf("%x does not survive encoding: %v", b, err)
		}
	})
}

func TestARetryNeedsARightToAChildOnlyToGiveItData(t *testing.T) {
	p := plantAtLevel(t, feature.RetryContinues)
	p.define("payout", 1)
	p.begin(&edriv1.StartRun{Id: "r", Type: "report"})
	p.begin(&edriv1.StartRun{Id: "stranger", Type: "payout"})
	p.mustStep("r", childRecord(1, &edriv1.StartRun{Id: "c", Type: "payout"}, edriv1.StartChildRun_ABANDON))
	v := p.View()
	defer v.Close()
	needs := func(id string, entries ...rows.Entry) string {
		child := &runop.Reset{Target: rows.Target{ID: []byte(id), Number: p.run(id).Number}, Retry: &runop.RetryPlan{Entries: entries}}
		plan := &runop.RetryPlan{Work: []runop.KeptWork{{Seq: 1, Child: child.Number, Retry: child}}}
		rights, err := rights.ToReset(v, runop.Reset{Target: rows.Target{ID: []byte("r"), Number: p.run("r").Number}, Retry: plan})
		if err != nil {
			t.Fatal(err)
		}
		last := rights[len(rights)-1]
		if last.Missing != nil {
			return last.Name + " or not_found"
		}
		return last.Name + " or denied"
	}
	equal(t, "to go on", needs("c"), "report or not_found")
	equal(t, "with a result", needs("c", rows.Entry{Kind: []byte(run.KindStepResolved)}), "payout or denied")
	equal(t, "for another run", needs("stranger"), "payout or not_found")
}

func TestApplyRefusesARetryThatHasNotSeenADismissal(t *testing.T) {
	p := plantAtLevel(t, feature.RepairRisks)
	p.Must(&edriv1.Op{Op: &edriv1.Op_StartRun{StartRun: &edriv1.StartRun{Type: "report", Id: "r"}}})
	p.failByStep("r")
	stale := p.plannedRetry("r")
	p.Must(&edriv1.Op{Op: &edriv1.Op_DismissRun{DismissRun: &edriv1.DismissRun{Id: "r"}}})
	equal(t, "the stale plan", p.Code(stale), "revision_conflict")
	p.Must(p.plannedRetry("r"))
}

func TestTheChildOfARunWhoseIDStartedAgainMayBeReplaced(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	o.beginFamily(runop.CloseAbandon)
	o.failByStep("parent")
	o.failByStep("child")
	risks := func() string {
		plan, err := new(Engine).PlanRetry(t.Context(), o.Core.View, Retry{Run: "child"})
		equal(t, "the error", err, nil)
		_, kinds := run.Risks(0).Left(plan.Risks)
		return kinds.String()
	}
	equal(t, "the risks", risks(), "")
	o.begin(&edriv1.StartRun{Id: "parent", Type: "order"})
	equal(t, "the risks after a new start", risks(), "replaced")
}

func TestAResetDoesNotKeepTheMarkerOfACleanup(t *testing.T) {
	t.Parallel()
	o := setupKeptFailures(t)
	o.begin(&edriv1.StartRun{Id: "r", Type: "order"})
	o.mustStep("r", ownRecord(run.KindStepFailed, `{"seq":1,"name":"mail","asked":1,"error":{"type":"down"}}`),
		ownRecord(run.KindVersionMarked, `{"change":"edri.cleanup","version":1}`), failRecord(`{"type":"down"}`))
	plan := o.planReset("r", 3)
	body, err := plan.Op()
	m := new(edriv1.ResetRun)
	equal(t, "the error", cmp.Or(err, proto.Unmarshal(body, m)), nil)
	equal(t, "the last revision that is kept", m.Revision, 2)
}
