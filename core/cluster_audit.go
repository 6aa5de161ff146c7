package core

import (
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
)

// Types of the events that the cluster's own operations leave in the audit stream. The type for an erasure
// is in erase.go.
const (
	typeMembersChanging     = "edri.members.changing" // a membership change has begun
	typeMembersChanged      = "edri.members.changed"
	typeReplacementExpected = "edri.replacement.expected"
	typeReplacementDropped  = "edri.replacement.dropped"
	typeRetentionSet        = "edri.retention.set"
	typeStreamPurged        = "edri.stream.purged"
	typeClusterResumed      = "edri.cluster.resumed"
	typeArchiveSet          = "edri.cluster.archive.set"
	typeArchiveResumed      = "edri.cluster.archive.resumed"
)

// auditOwn appends an audit event, unless the change was requested anonymously. So a cluster without authentication
// writes no such events, and programs that read its journal see no extra events.
func (c *applier) auditOwn(typ string, data *jsonwrite.Object) error {
	if c.principal == "" {
		return nil
	}
	return (&Tx{applier: c}).Audit(typ, data.Done())
}

// auditChange records the start or the end of a membership change. Both audit events name the principal that requested
// the change. If the change was abandoned, the given reason says why.
func (c *applier) auditChange(typ string, change Change, reason []byte) error {
	c.principal = change.By
	var data jsonwrite.Object
	return c.auditOwn(typ, data.Number("change", change.Number).
		String("joins", change.New).String("leaves", change.Old).Text("failed", reason))
}

func (c *applier) auditExpectation(name, old []byte) error {
	typ := typeReplacementExpected
	if len(old) == 0 {
		typ = typeReplacementDropped
	}
	var data jsonwrite.Object
	return c.auditOwn(typ, data.Text("name", name).Text("leaves", old))
}

// auditRule records that a retention rule was set. An age of 0 means that the rule was unset.
func (c *applier) auditRule(r Rule) error {
	var data jsonwrite.Object
	return c.auditOwn(typeRetentionSet, data.String("streamPrefix", r.StreamPrefix).String("typePrefix", r.TypePrefix).
		String("age", seconds(uint64(r.Age))))
}

func (c *applier) auditSetting(name string, value uint64) error {
	var data jsonwrite.Object
	switch name {
	case SettingRetentionAge:
		return c.auditOwn(typeRetentionSet, data.String("age", seconds(value)))
	case SettingRetentionBytes:
		return c.auditOwn(typeRetentionSet, data.Number("bytes", value))
	case SettingRetentionEvents:
		return c.auditOwn(typeRetentionSet, data.Number("events", value))
	case SettingKeepRunHistory:
		return c.auditOwn(typeRetentionSet, data.String("run_history", [...]string{"purge", "keep"}[value]))
	case SettingArchiveKeep:
		return c.auditOwn(typeArchiveSet, data.String("keep", seconds(value)))
	case SettingPaused:
		if value == 0 {
			return c.auditOwn(typeClusterResumed, &data)
		}
	}
	return nil
}

func (c *applier) auditPurge(stream string, before event.Revision) error {
	var data jsonwrite.Object
	return c.auditOwn(typeStreamPurged, data.String("stream", stream).Number("before", uint64(before)))
}

// seconds formats nanoseconds as whole seconds, such as "60s". Every node must produce the same string.
func seconds(nanoseconds uint64) string {
	return strconv.FormatUint(nanoseconds/uint64(time.Second), 10) + "s"
}
