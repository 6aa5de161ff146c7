package tunnels

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/frames"
)

// tunnel is a node's in-memory state of a tunnel: the stored Tunnel, with its connections and timeouts.
type tunnel struct {
	*Tunnel
	ends [2]*end // the caller and the handler; nil while not connected
	// These are the times at which the leader declares an absent caller or handler gone. A time is zero if no timeout
	// is running.
	due [2]time.Time
	// This is the time at which the stored tunnel or its connections last changed.
	touched time.Time
	// These flags, for the caller and the handler, are set when the client's node reports that its permissions were
	// revoked. Every node records this, because any node may become the leader.
	revoked [2]bool
	// These fields hold the leader's last permission check. They say whether the caller and the handler lack their
	// permissions (denied), and which version of the permissions was checked (Rights.Edition plus 1).
	denied  [2]bool
	checked uint64
	// credentialRevoked is true if the caller's recorded credential was revoked. Only the leader sets it.
	credentialRevoked bool

	// This is the handler's last acknowledgement of messages that were passed in memory. Tunnels.Write waits for it. It
	// is nil if none has arrived since the handler connected or either side was replaced.
	taken *frames.Ack
	// This channel is closed when the handler's last acknowledgement or the stored tunnel changes. It is nil if no
	// goroutine waits for such a change.
	moved chan struct{}
}

// updateLocked updates a tunnel in memory from its stored state. It ignores a state that is not newer.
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
	if r.watched != nil && old.State != stateEnded && row.State == stateEnded {
		r.warnOfUnhandled(row)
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

// warnOfUnhandled warns if a kept tunnel was aborted with stored messages that no handler has committed as read.
func (r *relay) warnOfUnhandled(t *Tunnel) {
	in, _ := t.Written()
	messages := in.Frames
	if in.Closed {
		messages-- // the half-close is a frame too
	}
	if event.Code(t.code) == event.CodeBroken && messages > t.Mark.Read {
		r.logger.Warn("kept tunnel was closed before its handler had committed all messages; they are not delivered again",
			"tunnel", t.ID, "type", t.Type, "messages", messages-t.Mark.Read, "stream", t.stream(caller))
	}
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

// tellLocked sends the tunnel's status to its connected caller and handler. It does nothing if neither is connected to
// this node.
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

// watchLocked starts or stops the leader's timeouts for a tunnel's disconnected caller or handler. It also removes the
// tunnel from memory if this node no longer needs it.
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
