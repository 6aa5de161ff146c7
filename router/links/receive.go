package links

import (
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/origin"
)

// These event types report that a link will never copy some events. The reports are appended to the stream links/NAME.
const (
	streamPrefix = "links/"
	typeGap      = "edri.link.gap"
	typeSkipped  = "edri.link.skipped"
)

// MaxReasonBytes limits the length of the reason for skipping an event.
const MaxReasonBytes = 2000

// Receive is the operation that records how far a link has received. It comes first in the commit that appends the
// copied events. See edri.v1.Receive.
type Receive struct {
	Link     string
	Epoch    event.Epoch
	From, To event.Position
	Origins  []string
	Gap      event.Position
	Skipped  Skipped
	Stamp    int64
}

// Skipped describes an event that a link skips. Position refers to the source's journal.
type Skipped struct {
	Position           event.Position
	Source, ID, Reason string
}

func (*Receive) number() uint32 { return ops.Receive }

func (o *Receive) fields() []any {
	s := &o.Skipped
	return []any{&o.Link, &o.Epoch, &o.From, &o.To, &o.Origins, &o.Gap, &s.Position, &s.Source, &s.ID, &s.Reason, &o.Stamp}
}

func checkReceive(o *Receive) error {
	if o.To < o.From || o.To >= event.FirstUnrecorded || o.Gap >= event.FirstUnrecorded {
		return event.Errorf(event.CodeInvalid, "receive: from %d to %d is no range of positions", o.From, o.To)
	}
	for _, from := range o.Origins {
		if err := origin.Check(from); err != nil {
			return err
		}
		if _, position := origin.Way(from); position == 0 {
			return event.Errorf(event.CodeInvalid, "origin: has no way, or no position")
		}
	}
	return cmp.Or(CheckName(o.Link),
		event.CheckText("source of a skipped event", o.Skipped.Source, event.MaxStreamBytes),
		event.CheckText("id of a skipped event", o.Skipped.ID, event.MaxStreamBytes),
		event.CheckText("reason for a skipped event", o.Skipped.Reason, MaxReasonBytes))
}

func receive(tx *core.Tx, o *Receive) ([]byte, error) {
	own, err := tx.Lineage()
	if err != nil {
		return nil, err
	}
	l, err := getter(tx.Get).link(o.Link)
	if err != nil {
		return nil, err
	}
	if err := l.Admits(tx.Principal(), own.Current(), o.Epoch); err != nil {
		return nil, err
	}
	if l.Cursor != o.From {
		return nil, event.Errorf(event.CodeRevisionConflict, "the cursor of link %q is at %d, not at %d", l.Name, l.Cursor, o.From)
	}
	for _, from := range o.Origins {
		if origin.Last(from) != l.Peer.Cluster() || origin.Passed(from, own.Cluster()) {
			return nil, event.Errorf(event.CodeInvalid, "origin: the route does not end at the other side of link %q, or has this cluster", l.Name)
		}
	}
	if err := tellLosses(tx, l, o); err != nil {
		return nil, err
	}
	origins, err := mark(tx, l, o.Origins)
	if err != nil {
		return nil, err
	}
	l.Cursor, l.Stamp = o.To, o.Stamp
	put(tx, l)
	tx.Copies(origins, func(tx *core.Tx, from string, encoded []byte, why *event.Error) error {
		h, err := event.ScanHeader(encoded)
		if err != nil {
			return err
		}
		if err := countConflict(tx, l.Name); err != nil {
			return err
		}
		return tell(tx, l, typeSkipped, about(l).String("origin", origin.Text(from)).
			Text("source", h.Source).Text("id", h.ID).String("reason", why.Message))
	})
	return nil, nil
}

// countConflict counts an incoming event that a link has skipped because another event has the same source and id. The
// count is stored, so that later leaders raise the alarm too.
func countConflict(tx *core.Tx, name string) error {
	if tx.Feature() < feature.CountedCopies {
		return nil
	}
	l, err := getter(tx.Get).link(name)
	if err != nil {
		return err
	}
	l.Conflicts++
	put(tx, l)
	return nil
}

// tellLosses reports in the stream links/NAME which events will never arrive. Either the source cluster has deleted
// them, or an operator has skipped them. Each deleted range is reported only once.
func tellLosses(tx *core.Tx, l *Link, o *Receive) error {
	if told := max(l.Gap, o.From); o.Gap > told {
		l.Gap = o.Gap
		gap := core.Lost{More: true, Positions: core.Ranges{{From: told + 1, To: o.Gap}}}
		if err := tx.RecordLoss(l.Name, core.RecordedLoss{Lost: gap, By: core.ByGap}); err != nil {
			return err
		}
		if err := tell(tx, l, typeGap, about(l).String("from", (told+1).String()).String("to", o.Gap.String())); err != nil {
			return err
		}
	}
	if s := o.Skipped; s.Position != 0 {
		return tell(tx, l, typeSkipped, about(l).String("position", s.Position.String()).
			String("source", s.Source).String("id", s.ID).String("reason", s.Reason))
	}
	return nil
}

// about starts the JSON data of an event that reports on a link. It adds the link's name and the other cluster's id.
func about(l *Link) *jsonwrite.Object {
	return new(jsonwrite.Object).String("link", l.Name).String("cluster", l.Peer.Cluster().String())
}

func tell(tx *core.Tx, l *Link, typ string, data *jsonwrite.Object) error {
	return tx.Tell(streamPrefix+l.Name, typ, data.Done())
}
