package access

import (
	"context"
	"log/slog"
	"time"

	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// auditWithin is how long an action waits for its audit event.
const auditWithin = 5 * time.Second

// Auditor audits actions that have no commit of their own, such as backups.
type Auditor struct {
	Node   Proposer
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
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), auditWithin) // a caller cannot avoid the event by hanging up
	defer cancel()
	if err := a.Node.Propose(ctx, ops.RecordAudit, wire.AppendBytes(wire.AppendBytes(nil, 1, typ), 2, data)); err != nil {
		a.Logger.Warn("an action may be missing from the audit stream", "principal", principal, "type", typ, "data", string(data), "reason", err.Error())
	}
}
