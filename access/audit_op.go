package access

import (
	"context"
	"log/slog"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// auditWithin is how long an action waits for its audit event.
const auditWithin = 5 * time.Second

// Auditor audits actions that have no commit of their own, such as backups.
type Auditor struct {
	Node interface {
		Proposer
		View() *core.View
	}
	Logger *slog.Logger
}

// Record appends an event to the audit stream, unless the principal is empty. ctx must name the same principal, see
// consensus.AskedBy. data is JSON without secrets.
//
// If the cluster cannot commit the event, Record logs it. A backup must also work when the majority is lost.
func (a Auditor) Record(ctx context.Context, principal, typ string, data []byte) {
	if principal == "" {
		return
	}
	v := a.Node.View()
	level := v.Feature
	v.Close()
	reason := "some nodes run an older version"
	if level >= feature.FullAudit {
		ctx, cancel := context.WithTimeout(ctx, auditWithin)
		defer cancel()
		err := a.Node.Propose(ctx, ops.RecordAudit, wire.AppendBytes(wire.AppendBytes(nil, 1, typ), 2, data))
		if err == nil {
			return
		}
		reason = err.Error()
	}
	a.Logger.Warn("an action may be missing from the audit stream", "principal", principal, "type", typ, "data", string(data), "reason", reason)
}

// auditOp is record_audit: 1 type, 2 data.
type auditOp struct {
	typ  string
	data []byte
}

func decodeAudit(b []byte) (o auditOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.typ)
		case 2:
			f.SetBytes(&o.data)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func recordAudit(tx *core.Tx, o auditOp) ([]byte, error) { return nil, tx.Audit(o.typ, o.data) }
