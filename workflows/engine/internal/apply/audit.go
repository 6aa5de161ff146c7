package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// auditRisks records the risks that a caller has accepted to repair a run. Unlike the run's history, the audit stream
// outlasts the run. An anonymous caller is not audited, as with all changes to runs.
func auditRisks(tx *core.Tx, r *rows.Run, accepted run.Risks) error {
	if accepted == 0 || tx.Principal() == "" || tx.Feature() < feature.AuditedRisks {
		return nil
	}
	var data jsonwrite.Object
	return tx.Audit("edri.control.risks_accepted", data.String("run", r.Name()).Texts("risks", accepted.Names()).Done())
}
