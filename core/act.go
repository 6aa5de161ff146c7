package core

import (
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
)

// actTypePrefix and Act.Done are the type of an act's audit event.
const actTypePrefix = "edri.control."

// Act is a change of a thing that has no history of its own. It has no note or key, since nobody can
// erase the audit stream.
type Act struct {
	Done string // such as "paused"
	Kind string // such as "subscription"
	Name string
}

// PausedOrResumed returns Act.Done for an operation that sets a pause.
func PausedOrResumed(paused bool) string {
	if paused {
		return "paused"
	}
	return "resumed"
}

// Audits makes the operation leave an audit event if it succeeds and its caller has a name.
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

// AuditAct appends an act's audit event from feature.FullAudit on, if the caller has a name. Call it only if the
// operation changes something: programs repeat their definitions at each start.
//
// destinations are the addresses to which the object sends events. The event has only their hosts, because the
// other parts of a URL may be secret.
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

// Actor is Principal for the rows that keep it since feature.NamedActs. Below that level it is empty.
func (t *Tx) Actor() string {
	if t.Feature() < feature.NamedActs {
		return ""
	}
	return t.Principal()
}

// AppendAs is Append for an event that somebody has asked for in an earlier commit. The event has
// that actor, and not the sender of this commit. Below feature.NamedActs it has the sender.
func (t *Tx) AppendAs(actor, stream string, encoded []byte) (event.Position, event.Revision, error) {
	sender := t.core.principal
	defer func() { t.core.principal = sender }()
	if t.Feature() >= feature.NamedActs {
		t.core.principal = actor
	}
	return t.Append(stream, event.ExpectAny, encoded)
}
