package core

import (
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
)

// When a person changes the cluster, the same commit appends an event to the stream event.AuditStream. The event's
// actor is the principal that requested the change. Package consensus takes that principal from the context of the
// call.

// auditTypes are the type prefixes of all events in the audit stream. No other stream has such events.
var auditTypes = [...]string{
	"edri.role.", "edri.token.", "edri.key.",
	"edri.members.", "edri.replacement.", "edri.retention.", "edri.stream.", "edri.cluster.", "edri.owner.", erasureType, actTypePrefix,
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

// actTypePrefix begins the type of the audit event for a change such as a pause. The value of Act.Done follows it.
const actTypePrefix = "edri.control."

// Act describes a caller's change to an object that has no history of its own, such as pausing a
// subscription. It is recorded in the audit stream. That stream cannot be erased, so an Act contains no
// comment or key that a user supplied.
type Act struct {
	Done string // what the caller did, such as "paused"
	Kind string // the kind of object, such as "subscription"
	Name string
}

// PausedOrResumed returns the word for the field Act.Done, for an operation that pauses or resumes an object.
func PausedOrResumed(paused bool) string {
	if paused {
		return "paused"
	}
	return "resumed"
}

// Audits makes the operation append an audit event if it succeeds and its caller is not anonymous.
func (o *Operation[T]) Audits(describe func(T) Act) *Operation[T] {
	apply := o.apply
	o.apply = func(tx *Tx, message T) ([]byte, error) {
		result, err := apply(tx, message)
		if err != nil || tx.Actor() == "" {
			return result, err
		}
		act := describe(message)
		var data jsonwrite.Object
		return result, tx.Audit(actTypePrefix+act.Done, data.String(act.Kind, act.Name).Done())
	}
	return o
}

// AuditAct appends the audit event for a caller's change to an object. It does nothing below the feature level
// feature.FullAudit, or if the caller is anonymous. Call it only if the operation changes something, because programs
// send the same definitions each time they start.
//
// The destinations are the addresses to which the object sends events. The audit event has only their hostnames,
// because the other parts of a URL may be secret.
func (t *Tx) AuditAct(act Act, destinations ...string) error {
	if t.Feature() < feature.FullAudit || t.Principal() == "" {
		return nil
	}
	var hostnames []string
	for _, address := range destinations {
		hostnames = append(hostnames, hostnameOf(address))
	}
	var data jsonwrite.Object
	return t.Audit(actTypePrefix+act.Done, data.String(act.Kind, act.Name).Texts("hosts", hostnames).Done())
}

// hostnameOf returns the hostname and port of an address. It avoids net/url, whose results change between versions of
// Go.
func hostnameOf(address string) string {
	if _, rest, hasScheme := strings.Cut(address, "://"); hasScheme {
		address = rest
	}
	if end := strings.IndexAny(address, "/?#"); end >= 0 {
		address = address[:end]
	}
	return address[strings.LastIndex(address, "@")+1:]
}

// Actor returns the commit's principal, for rows that record who made a change. Below feature.NamedActs, these rows
// store no principal, and Actor returns "".
func (t *Tx) Actor() string {
	if t.Feature() < feature.NamedActs {
		return ""
	}
	return t.Principal()
}

// AppendAs appends an event that a principal requested in an earlier commit. The event records that principal (actor)
// as its author, instead of the sender of the current commit. Below the feature level feature.NamedActs, the event
// records the sender.
func (t *Tx) AppendAs(actor, stream string, encoded []byte) (event.Position, event.Revision, error) {
	sender := t.applier.principal
	defer func() { t.applier.principal = sender }()
	if t.Feature() >= feature.NamedActs {
		t.applier.principal = actor
	}
	return t.Append(stream, event.ExpectAny, encoded)
}
