package links

import (
	"bytes"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/origin"
)

// Join is the operation that records a link's handshake, with the current epochs of both clusters. The cluster that
// accepts the connection commits it first.
type Join struct {
	Name     string
	ID       uint64
	Accepted bool
	Peer     origin.Lineage
	PeerName string
	// Cursor is the position in the other cluster's journal after which this cluster starts to receive. It is used only
	// in the link's first handshake.
	Cursor event.Position
	// Held is the position up to which the other cluster has received this cluster's events. If this cluster accepts a
	// new link, Held is the position after which it starts to send.
	Held event.Position

	// Revision is the link's revision when the handshake began. It is set only in the cluster that opens the
	// connection.
	Revision uint64

	// These fields are set only in the cluster that accepts the connection. Fresh is true if the other cluster has
	// never completed a handshake for the link. Resume allows creating the link, or continuing it after an epoch has
	// changed.
	Config                    Config
	Fresh, Resume, PeerPaused bool
	Ruled                     event.Position
	// Keep is the oldest position that the link may protect from retention, given its MaxHoldAge and MaxHoldBytes.
	Keep event.Position
}

func (*Join) number() uint32 { return ops.JoinLink }

func (o *Join) fields() []any {
	return []any{
		&o.Name, &o.ID, &o.Accepted, &o.Peer, &o.PeerName, &o.Cursor, &o.Held, &o.Revision,
		&o.Config, &o.Fresh, &o.Resume, &o.PeerPaused, &o.Ruled, &o.Keep,
	}
}

func join(tx *core.Tx, o *Join) ([]byte, error) {
	own, err := tx.Lineage()
	if err != nil {
		return nil, err
	}
	other, err := getter(tx.Get).with(o.Peer.Cluster())
	if err != nil {
		return nil, err
	}
	if other != nil && (other.Name != o.Name || other.Accepted != o.Accepted) {
		return nil, ErrSecond(other)
	}
	var l *Link
	if o.Accepted {
		l, err = accept(tx, o, other, own.Current())
	} else {
		l, err = dialled(tx, o)
	}
	if err != nil {
		return nil, err
	}
	if len(l.Peer) == 0 {
		l.Cursor = o.Cursor
	} else {
		shared := l.Peer.Shared(o.Peer)
		l.Cursor, l.Gap = min(l.Cursor, shared), min(l.Gap, shared)
	}
	l.Peer, l.PeerName, l.Epoch, l.Resumed, l.Held = o.Peer, o.PeerName, own.Current(), false, o.Held
	if o.Fresh {
		l.Held = l.Start
	}
	tx.Put(peerKey(o.Peer.Cluster()), []byte(l.Name))
	return nil, revise(tx, l, max(l.Held+1, o.Keep))
}

// ErrSecond returns the error for a second link between the same two clusters.
func ErrSecond(first *Link) error {
	return event.Errorf(event.CodeExists, "the two clusters have a link already, %q; change that link, or remove it first", first.Name)
}

// dialled returns the stored link in the cluster that opened the connection. It fails if the link was changed during
// the handshake.
func dialled(tx *core.Tx, o *Join) (*Link, error) {
	l, err := getter(tx.Get).link(o.Name)
	if err == nil && l.Revision != o.Revision {
		return nil, event.Errorf(event.CodeRevisionConflict, "link %q has changed", o.Name)
	}
	return l, err
}

// accept returns the new or updated link in the cluster that accepts the connection. l is the existing link with the
// calling cluster, or nil.
func accept(tx *core.Tx, o *Join, l *Link, own event.Epoch) (_ *Link, err error) {
	if l != nil {
		samePeer := l.Peer.Current() == o.Peer.Current()
		switch {
		case l.Actor != "" && l.Actor != tx.Principal():
			return nil, errActor(l)
		case l.Paused:
			return nil, errPaused(l)
		case o.Fresh && o.ID > l.ID && samePeer:
			// The other cluster removed the link while it was disconnected, and has created a new link.
			if err := remove(tx, l); err != nil {
				return nil, err
			}
			l = nil
		case o.Fresh && o.ID != l.ID:
			return nil, ErrSecond(l)
		case !o.Resume && (o.ID != l.ID || !samePeer || l.Epoch != own):
			return nil, errEpoch(l)
		}
	}
	changes := l == nil || l.Actor != tx.Principal() || !bytes.Equal(l.Config.Encode(), o.Config.Encode())
	if l == nil {
		switch taken, err := getter(tx.Get).find(o.Name); {
		case err != nil:
			return nil, err
		case !o.Resume:
			return nil, errMissing(o.Name)
		case taken != nil:
			return nil, event.Errorf(event.CodeRevisionConflict, "another link has just taken the name %q", o.Name)
		}
		if l, err = newLink(tx, o.Name); err != nil {
			return nil, err
		}
		l.Accepted, l.Start, l.Ruled = true, o.Held, o.Ruled
	}
	l.ID, l.Config, l.Actor, l.PeerPaused = o.ID, o.Config, tx.Principal(), o.PeerPaused
	if !changes {
		return l, nil
	}
	return l, tx.AuditAct(core.Act{Done: "accepted", Kind: "link", Name: l.Name})
}
