package bulk

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
)

// done returns the audit's word for what the repair does with a run.
func (b *Repair) done() string {
	if b.Dismiss {
		return "dismissed"
	}
	return "retried"
}

// auditEnd records what a repair has done. The counts are unknown at its start. The event leaves out the note, because
// nobody can erase the audit stream. The repair of an anonymous caller is not audited.
func auditEnd(tx *core.Tx, b *Repair) error {
	if tx.Feature() < feature.AuditedBulkEnds || b.StartedBy == "anonymous" {
		return nil
	}
	var data jsonwrite.Object
	data.String("workflow", b.Workflow).String("group", b.Group).Number("repair", b.Number).String("startedBy", b.StartedBy)
	data.Number(b.done(), b.Done()).Number("skipped", b.Refused).Number("left", b.Left)
	return tx.Audit("edri.control.repair_ended", data.Done())
}
