package tunnels

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// Session is one client's stream at the leader. One goroutine calls Handle, and one calls Flush.
type Session struct {
	relay *relay
	needs func(core.Right) error
	ready chan struct{}

	// The relay's mu guards the rest.
	ends map[uint64]*end // by channel
	queue
	// stalled has the ends for which a packet was dropped, and readable the ends of kept tunnels for
	// which there are frames.
	stalled, readable []*end
	err               error
}

// end is an end of a tunnel that has joined.
type end struct {
	session *Session // nil: it has left
	channel uint64
	tunnel  *tunnel
	side    int
	stalled bool
	reading
}

// Connect begins a session. needs returns why its client lacks a right. The error is not_leader.
func (ts *Tunnels) Connect(needs func(core.Right) error) (*Session, error) {
	r, err := ts.lock()
	if err != nil {
		return nil, err
	}
	defer r.mu.Unlock()
	s := &Session{relay: r, needs: needs, ready: make(chan struct{}, 1), ends: map[uint64]*end{}}
	r.sessions[s] = struct{}{}
	return s, nil
}

// Ready has a token when Flush has something to do.
func (s *Session) Ready() <-chan struct{} { return s.ready }

// Handle takes an edri.v1.TunnelPackets, and does not keep it. An error ends the session.
func (s *Session) Handle(ctx context.Context, message []byte) error {
	r, caughtUp := s.relay, false
	return frames.EachPacket(message, func(p *frames.Packet) error {
		if p.What != frames.IsJoin {
			r.mu.Lock()
			defer r.mu.Unlock()
			return s.handleLocked(p)
		}
		refusal := s.join(p)
		if refusal != nil && !caughtUp {
			// The attach may be applied on another node, and not yet here.
			if err := r.node.Await(ctx, true, 0); err != nil {
				return err
			}
			caughtUp, refusal = true, s.join(p)
		}
		if code := event.CodeOf(refusal); code != event.CodeNotFound && code != event.CodeStaleToken && code != event.CodeDenied {
			return refusal
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		s.refuseLocked(p.Channel, event.AsError(refusal))
		return s.err
	})
}

func (s *Session) handleLocked(p *frames.Packet) error {
	e := s.ends[p.Channel]
	switch {
	case p.What == frames.IsState:
		return event.Errorf(event.CodeInvalid, "only the leader sends the state of a tunnel")
	case e == nil: // it was evicted, and its client does not know yet
	case p.What == frames.IsLeave:
		e.leaveLocked(false)
	case !e.tunnel.Kept:
		e.forwardLocked(p)
	case p.What == frames.IsAck:
		e.askLocked(&p.Ack)
	default:
		return event.Errorf(event.CodeInvalid, "tunnel %d is kept: commit its frames", e.tunnel.ID)
	}
	return s.err
}

// join makes an end. It reads the row first, because the notes come a moment after the state.
func (s *Session) join(p *frames.Packet) error {
	r, side := s.relay, sideOf(p.Join.Handler)
	v := r.node.View()
	row, err := Get(v, p.Join.Tunnel)
	if v.Close(); err != nil {
		return err
	}
	if ticket := row.sides[side].ticket; ticket == "" || ticket != string(p.Join.Ticket) {
		return stale(row, side)
	}
	if err := s.needs(row.right(side)); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.err != nil {
		return s.err
	}
	if s.ends[p.Channel] != nil {
		return event.Errorf(event.CodeInvalid, "channel %d has joined a tunnel already", p.Channel)
	}
	t, err := r.currentLocked(row)
	if err != nil {
		return err
	}
	defer r.watchLocked(t)
	if t.sides[side].ticket != string(p.Join.Ticket) {
		return stale(row, side)
	}
	if old := t.ends[side]; old != nil {
		old.detachLocked() // on a stream that the client has given up
	}
	e := &end{session: s, channel: p.Channel, tunnel: t, side: side}
	s.ends[p.Channel], t.ends[side], t.revoked[side] = e, e, false
	if !t.Kept || t.State == stateEnded {
		t.tellLocked()
	}
	t.signalLocked()
	return nil
}

// currentLocked returns the tunnel of a row that was read without the lock. The caller calls watchLocked.
func (r *relay) currentLocked(row *Tunnel) (*tunnel, error) {
	if r.tunnels[row.ID] == nil && row.State != stateEnded {
		// Either its first note is still to come, or it has ended meanwhile.
		v := r.node.View()
		defer v.Close()
		var err error
		if row, err = Get(v, row.ID); err != nil {
			return nil, err
		}
	}
	r.updateLocked(row)
	t := r.tunnels[row.ID]
	if t == nil {
		t = &tunnel{Tunnel: row}
		r.tunnels[row.ID] = t
	}
	return t, nil
}

// forwardLocked passes a live tunnel's frame or ack on to the other end.
func (e *end) forwardLocked(p *frames.Packet) {
	t := e.tunnel
	if p.Round != t.round() || t.State == stateEnded {
		return
	}
	if p.What == frames.IsAck && e.side == handler {
		if t.taken == nil {
			t.taken = new(frames.Ack)
		}
		*t.taken = p.Ack
		t.signalLocked()
	}
	if peer := t.ends[1-e.side]; peer != nil {
		peer.pushLocked(p)
	}
}

func (e *end) detachLocked() {
	delete(e.session.ends, e.channel)
	e.tunnel.ends[e.side], e.session = nil, nil
}

// leaveLocked begins the time in which the end may return.
func (e *end) leaveLocked(revoked bool) {
	r := e.session.relay
	e.detachLocked()
	e.tunnel.revoked[e.side] = revoked
	r.watchLocked(e.tunnel)
}

// evictLocked tells an end why it is out. The caller calls watchLocked.
func (e *end) evictLocked(why *event.Error) {
	e.session.refuseLocked(e.channel, why)
	e.detachLocked()
}

func (s *Session) refuseLocked(channel uint64, why *event.Error) {
	s.tellLocked(&frames.Packet{Channel: channel, What: frames.IsState, State: frames.State{Ended: true, Error: why}})
}

// Recheck evicts the ends for which the client has lost the right.
func (s *Session) Recheck() {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	for _, e := range s.ends {
		if err := s.needs(e.tunnel.right(e.side)); err != nil {
			s.refuseLocked(e.channel, event.AsError(err))
			e.leaveLocked(true)
		}
	}
}

// Close ends the session. Its ends may return on another session, but only for a moment if the
// client's credential was revoked.
func (s *Session) Close(revoked bool) {
	r := s.relay
	r.mu.Lock()
	defer r.mu.Unlock()
	s.failLocked(event.Errorf(event.CodeUnavailable, "the session is closed"))
	for _, e := range s.ends {
		e.leaveLocked(revoked)
	}
	delete(r.sessions, s)
}
