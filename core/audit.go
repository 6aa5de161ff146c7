package core

import (
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// When a person changes the cluster, the same commit appends an event to the stream event.AuditStream. The event's
// actor is the principal that requested the change. Package consensus takes that principal from the context of the
// call.

// auditTypes are the type prefixes of all events in the audit stream. No other stream has such events.
var auditTypes = [...]string{
	"edri.role.", "edri.token.", "edri.key.",
	"edri.members.", "edri.replacement.", "edri.retention.", "edri.stream.", "edri.cluster.", erasureType, actTypePrefix,
}

// typeChangeTypes are the type prefixes of all events in event.TypesStream, which records changes to event types.
var typeChangeTypes = [...]string{"edri.types."}

// EndsAudit reports whether the retention rule could delete events of event.AuditStream or event.TypesStream.
func (r *Rule) EndsAudit() bool {
	return r.ends(event.AuditStream, auditTypes[:]) || r.ends(event.TypesStream, typeChangeTypes[:])
}

func (r *Rule) ends(stream string, types []string) bool {
	return strings.HasPrefix(stream, r.StreamPrefix) && slices.ContainsFunc(types, func(typ string) bool {
		return strings.HasPrefix(typ, r.TypePrefix) || strings.HasPrefix(r.TypePrefix, typ)
	})
}

// AskedBy records who requested a commit that a node has built itself, such as a purge. An empty principal means an
// anonymous caller, or the cluster itself.
func AskedBy(principal string, commit []byte) []byte {
	return wire.AppendBytes(commit, codec.FieldPrincipal, principal)
}

// Audit appends an event that describes a change to the audit stream. Its data is JSON, which must hold no secret.
func (t *Tx) Audit(typ string, data []byte) error {
	if t.Feature() < feature.Audit {
		return nil
	}
	return t.Tell(event.AuditStream, typ, data)
}

// Tell appends an event with JSON data to one of edri's own streams.
func (t *Tx) Tell(stream, typ string, data []byte) error {
	_, _, err := t.Append(stream, event.ExpectAny, t.applier.ownEvent(stream, typ, data))
	return err
}

// ownEvent encodes an event of edri itself, which must be the next event that the commit appends. The id
// consists of the event's position and its stamp. Clients cannot predict the stamp, so they cannot take the
// id for an event of their own.
func (c *applier) ownEvent(stream, typ string, data []byte) []byte {
	return event.AppendEvent(nil, &event.Event{
		ID:     (c.lastPosition() + 1).String() + "-" + strconv.FormatInt(c.meta.Stamp, 36),
		Source: "/" + stream, Type: typ, DataContentType: "application/json", Data: data,
	})
}
