package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows/engine/internal/bulk"
)

// auditedEnds returns the data of the audit events about the ends of bulk repairs.
func (o *office) auditedEnds() string {
	var list []string
	for _, e := range o.events(event.AuditStream) {
		if e.Type == "edri.control.repair_ended" {
			list = append(list, string(e.Data))
		}
	}
	return strings.Join(list, " ")
}

func TestTheAuditHasTheGroupAndTheCountsOfABulkRepair(t *testing.T) {
	t.Parallel()
	for _, level := range []uint32{feature.AuditedBulkEnds - 1, feature.AuditedBulkEnds} {
		o := setupOfficeAt(t, level)
		o.failRun("order", "a", "down")
		o.failRun("order", "b", "down")
		group := o.unresolved().Groups[0].ID
		o.mustAs("ann", startBulkOp(&edriv1.StartBulkRepair{Workflow: "order", Group: group, Note: "secret"}))
		o.repairRounds(3, func(Unresolved) error { return nil })
		want := ""
		if level == feature.AuditedBulkEnds {
			want = fmt.Sprintf(`{"workflow":"order","group":%q,"repair":%d,"startedBy":"ann","retried":2,"skipped":0,"left":0}`,
				group, o.unresolved().Repairs[0].Number)
		}
		equal(t, "audit", o.auditedEnds(), want)
	}
}

func TestTheAuditCountsTheBatchThatFollowsAStop(t *testing.T) {
	t.Parallel()
	o := setupCutoffs(t)
	o.mustAs("ann", startBulkOp(&edriv1.StartBulkRepair{Workflow: "order", Dismiss: true}))
	number := o.unresolved().Repairs[0].Number
	report := func(a bulk.Advance) {
		a.Workflow, a.Number = "order", number
		o.Enqueue(ops.AdvanceBulkRepair, a.Encode(), func(*event.Error) {})
	}
	report(bulk.Advance{Left: 9})
	o.mustAs("bob", &edriv1.Op{Op: &edriv1.Op_StopBulkRepair{StopBulkRepair: &edriv1.StopBulkRepair{Workflow: "order", Number: number}}})
	for range 2 { // A repeated report changes nothing.
		report(bulk.Advance{To: 4, Reached: 4, Refused: 1, Left: 5})
	}
	head := fmt.Sprintf(`{"workflow":"order","repair":%d,"startedBy":"ann",`, number)
	equal(t, "audit", o.auditedEnds(), head+`"dismissed":0,"skipped":0,"left":9} `+head+`"dismissed":3,"skipped":1,"left":5}`)
}
