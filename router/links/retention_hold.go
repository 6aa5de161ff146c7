package links

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
)

// Hold is the operation that lets retention delete more of a link's events. Either it records how far the other cluster
// has received them, or it gives up unsent events that exceed MaxHoldAge or MaxHoldBytes.
type Hold struct {
	Name string
	// Revision must match the link's revision, or the operation has no effect.
	Revision uint64
	Held     event.Position
	// Release is the first position that the link still protects from retention. If it is 0, protection starts just
	// after Hold.Held, the last position that the other cluster has received.
	Release event.Position
}

func (*Hold) number() uint32 { return ops.HoldForLink }

func (o *Hold) fields() []any { return []any{&o.Name, &o.Revision, &o.Held, &o.Release} }

func hold(tx *core.Tx, o *Hold) ([]byte, error) {
	l, err := getter(tx.Get).find(o.Name)
	if err != nil || l == nil || l.Revision != o.Revision {
		return nil, err
	}
	keep := o.Release
	if o.Release == 0 {
		l.Held, keep = o.Held, o.Held+1
	}
	if err := movePin(tx, l, max(l.Pin, keep)); err != nil {
		return nil, err
	}
	put(tx, l)
	return nil, nil
}

// movePin makes retention keep a link's events from the given position on. If that event is already deleted, protection
// starts at the oldest existing event. A link that sends nothing protects no events.
func movePin(tx *core.Tx, l *Link, keep event.Position) error {
	if l.Pin != 0 {
		tx.Unpin(l.Pin, []byte(l.Name))
	}
	l.Pin = 0
	if len(l.Config.Sends()) == 0 {
		return nil
	}
	l.Pin = max(keep, tx.First())
	return tx.Pin(l.Pin, []byte(l.Name))
}

// holds implements core.StateMachine.Holds. It returns the age and size up to which a link protects unsent events from
// retention.
func holds(v *core.View, p core.Pin) (age time.Duration, bytes uint64, err error) {
	l, err := Get(v, string(p.Name))
	if err == nil {
		age, bytes = l.Config.Hold()
	}
	return age, bytes, err
}

// needs implements core.StateMachine.Needs. It returns the first position that a retention rule must keep for the link,
// or 0 if the link needs none of the rule's events.
//
// It compares only stream and type prefixes, and reads no events. So any rule that may cover the link's unsent events
// waits until MaxHoldAge or MaxHoldBytes is exceeded. In return, the connector can tell from the rule alone that events
// were lost.
func needs(v *core.View, p core.Pin, q log.Query) (event.Position, error) {
	l, err := Get(v, string(p.Name))
	if err != nil || !l.Config.Overlaps(q.StreamPrefix, q.TypePrefix) {
		return 0, err
	}
	return max(p.Position, q.From), nil
}

// owner implements core.StateMachine.Owner. It tells operators which link is keeping retention from deleting events.
func owner(_ *core.View, p core.Pin) (core.Owner, error) {
	return ownerOf(string(p.Name)), nil
}

func ownerOf(name string) core.Owner {
	return core.Owner{Kind: "link", Name: name, Read: Right(core.Read, name)}
}
