package engine

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// failRefund makes a run "ann" whose refund has failed. Revision 2 is its charge, and revision 3 the failure of its
// shipment.
func (o *office) failRefund() {
	o.begin(&edriv1.StartRun{Id: "ann", Type: "order"})
	const down = `"attempt":1,"error":{"type":"down"}`
	o.Must(advanceRunOp(&edriv1.AdvanceRun{
		Id: "ann", Advance: 1, Nonce: 1, Rules: replayrules.Defaults07,
		Records: []*edriv1.RunRecord{
			ownRecord(run.KindStepCompleted, `{"seq":1,"name":"charge"}`),
			ownRecord(run.KindStepFailed, `{"seq":2,"name":"ship",`+down+`}`),
			ownRecord(run.KindStepFailed, `{"seq":3,"name":"refund","compensation":true,`+down+`}`),
			failedRecord("down", "no truck"),
		},
		Unfinished: []*edriv1.UnfinishedWork{{Kind: unfinished.CompensationFailed, Name: "refund", Count: 1}},
	}))
}

func (o *office) succeeds(err error) {
	o.Helper()
	if err != nil {
		o.Fatalf("%v", err)
	}
}

// resetAsPlanned resets a run with the operation that the planner makes.
func (o *office) resetAsPlanned(id string, to event.Revision) {
	o.Helper()
	v := o.View()
	plan, err := Reset{Run: id, Revision: to, Accept: run.AllRisks}.Plan(v)
	v.Close()
	o.succeeds(err)
	body, err := plan.Op()
	o.succeeds(err)
	op := new(edriv1.ResetRun)
	o.succeeds(proto.Unmarshal(body, op))
	o.Must(&edriv1.Op{Op: &edriv1.Op_ResetRun{ResetRun: op}})
}

func TestOnlyAResetOfCompensationsMovesUnfinishedWork(t *testing.T) {
	t.Parallel()
	const listed = "[{order unfinished 1 0}]"
	for _, c := range []struct {
		level uint32
		to    event.Revision
		want  string
	}{{feature.UnfinishedStays, 3, "[]"}, {feature.UnfinishedStays, 2, listed}, {feature.UnfinishedStays, 1, listed}, {feature.Floor, 3, listed}} {
		t.Run(fmt.Sprintf("level %d, revision %d", c.level, c.to), func(t *testing.T) {
			o := setupOfficeAt(t, c.level)
			o.failRefund()
			o.resetAsPlanned("ann", c.to)
			o.expectCounts(c.want)
			o.Must(terminateRun("ann", "before its first advance"))
			o.expectCounts(listed) // one of the two runs has the refund
		})
	}
}

func TestAResetOfAnOpenRunLeavesItsCompensationsListed(t *testing.T) {
	t.Parallel()
	o := setupOfficeAt(t, feature.UnfinishedStays)
	o.begin(&edriv1.StartRun{Id: "ann", Type: "order"})
	o.Must(o.owingAdvance("ann", ownRecord(run.KindStepCompleted, `{"seq":1,"name":"book"}`), ownRecord(run.KindStepCompleted, `{"seq":2,"name":"charge"}`)))
	o.resetAsPlanned("ann", 2)
	o.mustStep("ann", completeRecord("1"))
	o.expectCounts("[{order unfinished 1 0}]")
}

func TestAnUnreadFailureStaysWithItsRun(t *testing.T) {
	t.Parallel()
	for _, reset := range []string{"child", "parent"} {
		o := setupOfficeAt(t, feature.UnfinishedStays)
		o.beginFamily(runop.CloseCancel)
		o.endChild(edriv1.RunStatus_COMPLETED, replayrules.Defaults07, unreadPayout())
		o.Must(resetRun(reset, 0, 1))
		if reset == "parent" {
			o.mustStep("parent", startChildRecord(runop.CloseCancel))
		}
		o.endChild(edriv1.RunStatus_COMPLETED, replayrules.Defaults07)
		o.expectCounts("[{order unfinished 1 0}]")
	}
}

func TestAChildWithoutACommitHasBegunNoStep(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]string{feature.Floor: "[{order unfinished 1 0}]", feature.UnfinishedStays: "[]"} {
		o := setupOfficeAt(t, level)
		o.begin(&edriv1.StartRun{Id: "parent", Type: "order"})
		start := []*edriv1.RunRecord{startChildRecord(runop.CloseTerminate)}
		o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: "parent", Advance: 1, Nonce: 1, Rules: replayrules.Defaults07, Records: start}))
		o.Must(terminateRun("parent", ""))
		o.pass(time.Second)
		o.ring()
		o.expectCounts(want)
	}
}

func TestACanceledRunThatStaysPausedIsListed(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	o.begin(&edriv1.StartRun{Id: "ann", Type: "order"})
	o.Must(o.owingAdvance("ann"))
	o.Must(pauseRun("ann", true, "a check"))
	o.expectCounts("[]")
	o.Must(cancelRunOp("ann", "fraud"))
	o.expectCounts("[{order paused 1 0}]")
	equal(t, "unresolved", o.found("unresolved = true"), "ann")
	o.Must(pauseRun("ann", false, ""))
	o.expectCounts("[]")
}
