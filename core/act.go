package core

import (
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
)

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
// The destinations are the addresses to which the object sends events. The audit event has only their hosts, because
// the other parts of a URL may be secret.
func (t *Tx) AuditAct(act Act, destinations ...string) error {
	if t.Feature() < feature.FullAudit || t.Principal() == "" {
		return nil
	}
	var hosts []string
	for _, address := range destinations {
		hosts = append(hosts, hostOf(address))
	}
	var data jsonwrite.Object
	return t.Audit(actTypePrefix+act.Done, data.String(act.Kind, act.Name).Texts("hosts", hosts).Done())
}

// hostOf returns the host and port of an address. It avoids net/url, whose results change between versions of Go.
func hostOf(address string) string {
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
