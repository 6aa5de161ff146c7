package tunnels

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/frames"
)

// tunnel is a tunnel in a node's memory.
type tunnel struct {
	*Tunnel
	ends [2]*end // indexed by side; nil if that side has not joined
	// due is when the leader acts on each side's absence. It is zero if no timeout is running.
	due [2]time.Time
	// touched is when the row or an end has changed last.
	touched time.Time
	// revoked is true for a side whose own node found that its rights were revoked. Every node records this, because
	// it may become the leader.
	revoked [2]bool
	// denied is true for a side whose principal lacks the required right. checked is Rights.Edition at the last
	// check, plus 1. Only the leader sets these fields.
	denied  [2]bool
	checked uint64
	// credentialRevoked is true if the caller's recorded credential was revoked. Only the leader sets it.
	credentialRevoked bool

	// taken is the last ack of a live tunnel's handler, for Write; nil: none has come in this round.
	taken *frames.Ack
	// moved is closed when taken or the row changes; nil: nobody waits.
	moved chan struct{}
}

// updateLocked replaces a tunnel's row in memory, unless the given row is not newer.
func (r *relay) updateLocked(row *Tunnel) {
	t := r.tunnels[row.ID]
	switch {
	case t == nil && r.watched == nil && len(r.early[row.ID]) == 0:
		return
	case t == nil:
		t = &tunnel{Tunnel: row}
		r.tunnels[row.ID] = t
		wakeup.Send(r.wake)
	case row.changes <= t.changes:
		return
	}
	old := t.Tunnel
	t.Tunnel = row
	if r.watched != nil && old.State == stateAttached && row.State == stateEnded {
		r.freed[row.Subscription]++
	}
	if row.sides[caller].credential != old.sides[caller].credential {
		t.credentialRevoked, t.checked = false, 0
	}
	for side, e := range t.ends {
		if row.sides[side].attachment != old.sides[side].attachment {
			t.due[side], t.revoked[side], t.taken = time.Time{}, false, nil
			t.denied[side], t.checked = false, 0
			if e != nil {
				e.evictLocked(stale(row, side))
			}
		}
	}
	if row.State != old.State && row.State == stateEnded || !row.Kept && row.round() != old.round() {
		t.tellLocked()
	}
	for _, e := range t.ends {
		if e != nil && row.Kept {
			e.offerLocked()
		}
	}
	r.connectEarlyLocked(t)
	t.signalLocked()
	r.watchLocked(t)
}

func (r *relay) forgetLocked(id event.Position) {
	if t := r.tunnels[id]; t != nil {
		for _, e := range t.ends {
			if e != nil {
				e.evictLocked(event.Errorf(event.CodeNotFound, "tunnel %d ended an hour ago, and is forgotten", id))
			}
		}
		t.revoked = [2]bool{}
		t.signalLocked()
		r.watchLocked(t)
	}
}

func (t *tunnel) signalLocked() {
	if t.moved != nil {
		close(t.moved)
		t.moved = nil
	}
}

// tellLocked sends the state to the ends that have joined, unless both are on other nodes.
func (t *tunnel) tellLocked() {
	if !t.ends[caller].isLocal() && !t.ends[handler].isLocal() {
		return
	}
	for _, e := range t.ends {
		if e != nil {
			e.tellLocked()
		}
	}
}

func (e *end) tellLocked() {
	t := e.tunnel
	s := frames.State{Resume: t.ends[1-e.side] != nil, Lost: t.Lost, Ended: t.State == stateEnded, Error: t.Err(), Problem: t.Problem}
	if e.side == caller {
		s.Last = t.sides[handler].written.Frames
	}
	e.session.tellLocked(&frames.Packet{Channel: e.channel, Round: t.round(), What: frames.IsState, State: s})
}

// loadLocked returns the in-memory tunnel, after updating it from the stored row. Call watchLocked afterwards.
func (r *relay) loadLocked(node Node, id event.Position) (*tunnel, error) {
	// Take the view under the lock, so that no update is missed between reading the row and adding it to the map.
	v := node.View()
	defer v.Close()
	row, err := Get(v, id)
	if err != nil {
		return nil, err
	}
	r.updateLocked(row)
	t := r.tunnels[id]
	if t == nil {
		t = &tunnel{Tunnel: row}
		r.tunnels[id] = t
	}
	return t, nil
}

// watchLocked starts or stops the leader's timeouts for the absent ends of a tunnel. It also removes the tunnel from
// memory if this node no longer needs it.
func (r *relay) watchLocked(t *tunnel) {
	t.touched = time.Now()
	for side := range t.due {
		if wait := t.absenceTimeout(side); wait == 0 || r.watched == nil {
			t.due[side] = time.Time{}
		} else if t.due[side].IsZero() {
			t.due[side] = time.Now().Add(wait)
		}
	}
	if t.due[caller].IsZero() && t.due[handler].IsZero() {
		delete(r.watched, t)
	} else {
		r.watched[t] = struct{}{}
		wakeup.Send(r.wake)
	}
	if (t.State == stateEnded || r.watched == nil && t.moved == nil && t.revoked == [2]bool{}) && t.ends == [2]*end{} {
		delete(r.tunnels, t.ID)
	}
}
