package api

import (
	"context"

	"github.com/edri-io/edri/access"
	"github.com/edri-io/edri/internal/format/jsonwrite"
)

// Types of the audit events that handlers record themselves. All others are part of their operation's commit.
const (
	typeBackupStarted = "edri.cluster.backup.started"
	typeRunsMoved     = "edri.control.moved"
)

// auditing is the part of a procedure's row that says whether a call is audited. Each row sets exactly one field.
type auditing struct {
	eventType string // of the event that a typical call leaves in the audit stream
	exemption exemption
}

// exemption says why a procedure leaves no audit event of its own.
type exemption string

const (
	onlyReads    exemption = "it changes nothing"
	dailyWork    exemption = "it is the daily work of programs, not administration"
	perOperation exemption = "each operation of the commit is audited like its own procedure"
	inRunHistory exemption = "the run's history names the caller"
	inOwnStream  exemption = "an event in the stream of the bucket, or of the event types, names the caller"
)

// audited says that a call leaves an event in the audit stream.
func (n need) audited(eventType string) need {
	n.audit.eventType = eventType
	return n
}

// unaudited says why a call leaves no event in the audit stream.
func (n need) unaudited(why exemption) need {
	n.audit.exemption = why
	return n
}

// audit records an action that has no commit of its own.
func (s *service) audit(ctx context.Context, eventType string, data *jsonwrite.Object) {
	auditor := access.Auditor{Node: s.cfg.Node, Logger: s.cfg.Logger}
	auditor.Record(ctx, callerOf(ctx).submits().Principal, eventType, data.Done())
}
