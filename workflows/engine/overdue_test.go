package engine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

func TestAResetKeepsOnlyACancelThatATimeoutWaitsFor(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		after           time.Duration
		policy          edriv1.StartChildRun_OnClose
		canceled, stays bool
	}{
		"in the grace period":       {after: 2 * time.Minute, policy: runop.CloseCancel, canceled: true, stays: true},
		"before the timeout":        {after: time.Second, policy: runop.CloseCancel, canceled: true},
		"abandoned child":           {after: 2 * time.Minute, policy: runop.CloseAbandon, canceled: true},
		"child that does a cleanup": {after: 2 * time.Minute, policy: runop.CloseCancel},
	} {
		t.Run(name, func(t *testing.T) {
			o := setupTimedFamily(t, c.policy)
			o.pass(c.after)
			o.ring()
			if c.canceled {
				o.cancelAll("child")
			}

			equal(t, "whether the plan has a risk", len(o.planReset("child", 1).Risks) > 0, c.canceled && !c.stays)

			o.Must(resetRun("child", 0, 1))
			after := o.Core.View()
			defer after.Close()
			child, err := rows.FindRun(after, rows.Target{ID: []byte("child")})
			equal(t, "the error", err, nil)
			equal(t, "whether the new run is canceled", child.Is(rows.FlagCanceling), c.stays)
		})
	}
}

func TestAResetThatStaysCanceledDoesNotForgetACharge(t *testing.T) {
	t.Parallel()
	o := setupTimedFamily(t, runop.CloseCancel)
	start := startChildRecord(runop.CloseCancel)
	start.GetStartChild().Start.Id = "grandchild"
	o.mustStep("child", start)
	o.Must(o.owingAdvance("grandchild", ownRecord(run.KindStepCompleted, `{"seq":1,"name":"charge"}`)))
	equal(t, "the refusal before the timeout", o.planReset("grandchild", 1).Refusal, nil)

	o.pass(2 * time.Minute)
	o.ring()
	o.cancelAll("child", "grandchild")
	equal(t, "the refusal before the charge", event.CodeOf(o.planReset("grandchild", 1).Refusal), event.CodeCheckFailed)
	equal(t, "the risks after the charge", len(o.planReset("grandchild", 2).Risks), 0)
}

func TestARefusedResetNamesAChargeBehindAHarmlessStep(t *testing.T) {
	t.Parallel()
	o := setupTimedFamily(t, runop.CloseCancel)
	o.mustStep("child", ownRecord(run.KindStepCompleted, `{"seq":1,"name":"label"}`))
	o.Must(o.owingAdvance("child", ownRecord(run.KindStepCompleted, `{"seq":2,"name":"charge"}`)))
	o.pass(2 * time.Minute)
	o.ring()
	o.cancelAll("child")
	refusal := fmt.Sprint(o.planReset("child", 1).Refusal)
	for _, want := range []string{"forget the step label", "forget the step charge"} {
		if !strings.Contains(refusal, want) {
			t.Errorf("got the refusal %q, want %q in it", refusal, want)
		}
	}
}

func TestAResetThatStaysCanceledReportsOnlyForgottenWork(t *testing.T) {
	t.Parallel()
	o := setupTimedFamily(t, runop.CloseCancel)
	o.mustStep("child", ownRecord(run.KindStepCompleted, `{"seq":1,"name":"charge"}`))
	o.pass(2 * time.Minute)
	o.ring()
	o.cancelAll("child")
	plan := o.planReset("child", 1)
	_, kinds := run.RiskRepeat.Left(plan.Risks)
	equal(t, "the risk before the refund is registered", kinds, run.RiskUndone)
	equal(t, "the refusal before the refund is registered", event.CodeOf(plan.Refusal), event.CodeCheckFailed)

	o.Must(o.owingAdvance("child", ownRecord(run.KindStepFailed, `{"seq":2,"name":"refund","compensation":true}`)))
	equal(t, "the refusal to discard a failed refund", o.planReset("child", 2).Refusal, nil)
}

func TestAResetThatStaysCanceledMayCarryTheResultOfAChild(t *testing.T) {
	t.Parallel()
	o := setupTimedFamily(t, runop.CloseCancel)
	start := childRecord(1, &edriv1.StartRun{Id: "grandchild", Type: "order"}, runop.CloseCancel)
	start.Data = `{"seq":1,"id":"grandchild","type":"order"}`
	o.mustStep("child", start)
	o.pass(2 * time.Minute)
	o.ring()
	o.cancelAll("child")
	o.mustStep("grandchild", completeRecord(`1`))
	o.Must(o.owingAdvance("child", entryRecord(1), entryRecord(2)))
	equal(t, "the refusal before the start", event.CodeOf(o.planReset("child", 1).Refusal), event.CodeCheckFailed)
	equal(t, "the refusal just before the cancel", o.planReset("child", 2).Refusal, nil)
}

// setupTimedFamily starts a run "parent" that has a timeout of a minute, and its child "child".
func setupTimedFamily(t *testing.T, policy edriv1.StartChildRun_OnClose) *office {
	o := setupOffice(t)
	o.begin(&edriv1.StartRun{Id: "parent", Type: "order", Timeout: int64(time.Minute)})
	o.Must(advanceRunOp(&edriv1.AdvanceRun{
		Id: "parent", Advance: 1, Nonce: 1, Rules: replayrules.Defaults07, GracePeriod: int64(time.Hour),
		Records: []*edriv1.RunRecord{startChildRecord(policy)},
	}))
	return o
}

func (o *office) cancelAll(ids ...string) {
	for _, id := range ids {
		o.Must(&edriv1.Op{Op: &edriv1.Op_CancelRun{CancelRun: &edriv1.CancelRun{Id: id}}})
	}
}

func (o *office) planReset(id string, to event.Revision) Plan {
	o.Helper()
	v := o.Core.View()
	defer v.Close()
	plan, err := Reset{Run: id, Revision: to}.Plan(v)
	equal(o, "the error of the plan", err, nil)
	return plan
}
