package links

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Set is the operation that creates a link or replaces its settings, in the cluster that opens the link's connections.
type Set struct {
	Name   string
	Config Config
	// Create allows creating a missing link. Update allows changing an existing link.
	Create, Update bool
	// These fields say where a new link starts to copy. They set the fields of the same names in Link, and are ignored
	// for an existing link.
	From         string
	Start, Ruled event.Position
}

func (*Set) number() uint32 { return ops.SetLink }

func (o *Set) fields() []any {
	return []any{&o.Name, &o.Config, &o.Create, &o.Update, &o.From, &o.Start, &o.Ruled}
}

func set(tx *core.Tx, o *Set) ([]byte, error) {
	l, err := getter(tx.Get).find(o.Name)
	done := "changed"
	switch {
	case err != nil:
		return nil, err
	case l == nil && !o.Create:
		return nil, errMissing(o.Name)
	case l == nil:
		if l, err = newLink(tx, o.Name); err != nil {
			return nil, err
		}
		done = "created"
		l.ID, l.From, l.Start, l.Held, l.Ruled = tx.Incarnation(), o.From, o.Start, o.Start, o.Ruled
	case !o.Update:
		return nil, event.Errorf(event.CodeExists, "link %q exists", o.Name)
	case l.Accepted:
		return nil, event.Errorf(event.CodeInvalid, "the other side dials link %q; change it there", o.Name)
	case l.Actor == tx.Principal() && bytes.Equal(l.Config.Encode(), o.Config.Encode()):
		return nil, nil
	}
	l.Config, l.Actor = o.Config, tx.Principal()
	if err := tx.AuditAct(core.Act{Done: done, Kind: "link", Name: o.Name}, o.Config.To...); err != nil {
		return nil, err
	}
	return nil, revise(tx, l, max(l.Pin, l.Held+1))
}

// newLink returns a new Link, without storing it. It fails if the cluster already has maxLinks links.
func newLink(tx *core.Tx, name string) (*Link, error) {
	it := tx.Scan([]byte{kindLink}, []byte{kindLink + 1}, false)
	defer it.Close()
	n := int64(1)
	for it.Next() {
		n++
	}
	if n > maxLinks {
		return nil, event.Errorf(event.CodeQuotaExceeded, "the cluster has %d links, which is the limit", maxLinks)
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("count links: %w", err)
	}
	own, err := tx.Lineage()
	return &Link{Name: name, Epoch: own.Current()}, err
}

// revise stores a changed link with a new Revision, and notifies the connector. The link then makes retention keep the
// events from the given position on.
func revise(tx *core.Tx, l *Link, keep event.Position) error {
	if err := movePin(tx, l, keep); err != nil {
		return err
	}
	l.Revision = tx.Incarnation()
	put(tx, l)
	tx.Note(struct{}{})
	return nil
}

// Control pauses, resumes or deletes a link.
type Control struct {
	Name                  string
	Pause, Resume, Delete bool
	Note                  string
	// ID must match the link's ID, unless it is 0.
	ID uint64
	// If Skipped is true, the operation only writes an audit event, which says that an operator has skipped an event.
	Skipped bool
}

func (*Control) number() uint32 { return ops.ControlLink }

func (o *Control) fields() []any {
	return []any{&o.Name, &o.Pause, &o.Resume, &o.Delete, &o.Note, &o.ID, &o.Skipped}
}

func (o *Control) act() core.Act {
	done := core.PausedOrResumed(o.Pause)
	switch {
	case o.Skipped:
		done = "skipped"
	case o.Delete:
		done = "deleted"
	}
	return core.Act{Done: done, Kind: "link", Name: o.Name}
}

func control(tx *core.Tx, o *Control) ([]byte, error) {
	l, err := getter(tx.Get).link(o.Name)
	switch {
	case err != nil:
		return nil, err
	case o.ID != 0 && o.ID != l.ID:
		return nil, errMissing(o.Name)
	case o.Skipped:
		return nil, nil
	case o.Delete:
		return nil, remove(tx, l)
	case o.Pause:
		l.Paused, l.Note, l.Resumed = true, o.Note, false
		l.PausedBy = tx.Actor()
	case o.Resume:
		own, err := tx.Lineage()
		if err != nil {
			return nil, err
		}
		// An operator can let another principal take a link over, by resuming the link while it is not paused. That
		// clears the link's owner. An ordinary resume after a pause keeps the owner, or any cluster could take the link
		// over.
		if l.Accepted && l.Open(own.Current()) {
			l.Actor = ""
		}
		l.Paused, l.Note, l.Resumed, l.Epoch = false, "", true, own.Current()
		l.Conflicts, l.PausedBy = 0, ""
	}
	return nil, revise(tx, l, l.Pin)
}

func remove(tx *core.Tx, l *Link) error {
	if l.Pin != 0 {
		tx.Unpin(l.Pin, []byte(l.Name))
	}
	if len(l.Peer) > 0 {
		tx.Delete(peerKey(l.Peer.Cluster()))
	}
	tx.Delete(linkKey(l.Name))
	tx.Note(struct{}{})
	if err := tx.OrphanLosses(l.Name); err != nil {
		return err
	}
	return forgetMarks(tx, l)
}
