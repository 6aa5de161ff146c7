package tunnels

import (
	"context"
	"errors"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// Session serves one connection that carries tunnel packets. The connection comes from a client, or from another node's
// PeerStream. One goroutine calls Handle, and one calls Flush.
type Session struct {
	relay *relay
	node  Node
	// The two callbacks check a client's permissions and credential; see Tunnels.Connect. If the connection comes from
	// another node, Session.member is that node's id.
	needs   func(core.Right) error
	revoked func() bool
	member  string
	// The recorder stores the client's credential with its tunnels. It is nil unless RecordCallers was called.
	recorder *recorder
	// The first channel signals that there is something to send. The second signals that status packets have left the
	// queue, so that there is room for more.
	ready, taken chan struct{}

	// relay.mu guards the fields below.
	ends map[uint64]*end // the session's callers and handlers, by the channel number in their packets
	queue
	// These lists have the callers and handlers that have missed a dropped packet (stalled), and that have stored
	// messages waiting for them (readable).
	stalled, readable []*end
	err               error
}

// An end is the caller or the handler of a tunnel, after it has connected to this node or another node.
type end struct {
	session *Session // nil after the end has left
	channel uint64
	id      event.Position
	tunnel  *tunnel // nil while the end waits in relay.early
	side    int
	// If two connections claim the same side of a tunnel, these two numbers show which is newer.
	attachment, serial uint64
	number             uint64 // the key in relay.local, or 0 if the end is on another node
	stalled            bool
	reading
}

func (e *end) isLocal() bool { return e != nil && e.number != 0 }

// Connect begins a client's session. The first callback returns an error if the client lacks a permission. The second
// reports whether the client's credential was revoked. If so, a caller or handler that disconnects has only a short
// time to return with a new credential.
func (ts *Tunnels) Connect(node Node, needs func(core.Right) error, revoked func() bool) *Session {
	return &Session{relay: ts.relay, node: node, needs: needs, revoked: revoked, ready: make(chan struct{}, 1), taken: make(chan struct{}, 1), ends: map[uint64]*end{}}
}

// ConnectMember begins a session for a connection from another node of the cluster; see PeerStream.
func (ts *Tunnels) ConnectMember(node Node, serverID string) *Session {
	s := ts.Connect(node, nil, func() bool { return false })
	s.member = serverID
	return s
}

// Ready returns a channel that receives a value when Flush has work to do.
func (s *Session) Ready() <-chan struct{} { return s.ready }

// Handle processes the packets in an incoming edri.v1.TunnelPackets. It keeps no reference to the message. An error
// ends the session.
func (s *Session) Handle(ctx context.Context, message []byte) error {
	if err := s.awaitReader(ctx); err != nil {
		return err
	}
	r, caughtUp := s.relay, false
	return frames.EachPacket(message, func(p *frames.Packet) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		err := s.handleLocked(p, caughtUp)
		if err != errBehind {
			return err
		}
		r.mu.Unlock()
		err, caughtUp = s.node.Await(ctx, true, 0), true
		r.mu.Lock()
		if err != nil {
			return err
		}
		return s.handleLocked(p, caughtUp)
	})
}

// errBehind means that this node may not yet have applied the commit that attached the client to its tunnel.
var errBehind = errors.New("the node must catch up")

func (s *Session) handleLocked(p *frames.Packet, caughtUp bool) error {
	e := s.ends[p.Channel]
	switch {
	case s.err != nil:
	case p.What == frames.IsJoin && e != nil:
		return event.Errorf(event.CodeInvalid, "channel %d has joined a tunnel already", p.Channel)
	case p.What == frames.IsJoin && s.member != "":
		return s.announcedLocked(p)
	case p.What == frames.IsJoin:
		return s.joinLocked(p, caughtUp)
	case p.What == frames.IsState:
		return event.Errorf(event.CodeInvalid, "only a node sends the state of a tunnel")
	case e == nil:
		// This node has removed the client from the tunnel, and the client does not know that yet. Ignore the packet.
	case p.What == frames.IsLeave:
		e.leaveLocked(p.Revoked && s.member != "" || s.revoked())
	case s.member != "":
		return event.Errorf(event.CodeInvalid, "a peer stream only announces ends")
	case p.Frame.Kind == frames.KindRestart:
		return p.Frame.CheckInput()
	case !e.tunnel.Kept:
		e.forwardLocked(p)
	case p.What == frames.IsAck:
		e.askLocked(&p.Ack)
	default:
		return event.Errorf(event.CodeInvalid, "tunnel %d is kept: commit its frames", e.tunnel.ID)
	}
	return s.err
}

// joinLocked handles a client's request to join a tunnel. If it refuses, it sends the client the reason.
func (s *Session) joinLocked(p *frames.Packet, caughtUp bool) error {
	r, side, ticket := s.relay, sideOf(p.Join.Handler), p.Join.Ticket
	t, err := r.loadLocked(s.node, p.Join.Tunnel)
	if err == nil {
		defer r.watchLocked(t)
		err = s.needs(t.right(side))
		if refusal := t.checkTicket(side, ticket, s.epoch()); refusal != nil {
			err, caughtUp = refusal, caughtUp || string(ticket) == t.sides[side].former
		}
	}
	switch code := event.CodeOf(err); {
	case err == nil && !caughtUp && !t.Kept && side == handler && p.Join.Serial > 1:
		// The handler is reconnecting, and its previous node may have known a newer caller than this node does. Clients
		// below feature level 5 would send their messages to the replaced caller.
		return errBehind
	case err == nil:
		e := &end{session: s, channel: p.Channel, id: t.ID, side: side, attachment: t.sides[side].attachment, serial: p.Join.Serial}
		s.ends[p.Channel] = e
		r.connectEndLocked(t, e)
		s.recordLocked(t, e)
	case code != event.CodeNotFound && code != event.CodeStaleToken && code != event.CodeDenied:
		return err
	case !caughtUp:
		return errBehind
	default:
		s.refuseLocked(p.Channel, event.AsError(err))
	}
	return s.err
}

func (s *Session) epoch() event.Epoch {
	v := s.node.View()
	defer v.Close()
	return v.Epoch
}

// connectEndLocked makes e the tunnel's caller or handler, unless a newer connection already has that role. Call
// watchLocked afterwards.
func (r *relay) connectEndLocked(t *tunnel, e *end) {
	old := t.ends[e.side]
	if e.attachment < t.sides[e.side].attachment || old != nil && old.serial > e.serial {
		e.detachLocked(false)
		return
	}
	if old != nil {
		old.detachLocked(false) // The client has abandoned its old connection.
	}
	e.tunnel, t.ends[e.side], t.revoked[e.side] = t, e, false
	if e.session.member == "" {
		r.numbers++
		e.number, r.local[r.numbers] = r.numbers, e
		r.announceLocked(e.number, false)
	}
	if !t.Kept || t.State == stateEnded {
		t.tellLocked()
	}
	if e.side == handler {
		t.taken = nil
		t.signalLocked()
	}
}

// forwardLocked passes a message or an acknowledgement from a tunnel's caller to its handler, or the reverse, without
// storing it.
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

func (e *end) detachLocked(revoked bool) {
	r := e.session.relay
	delete(e.session.ends, e.channel)
	e.session = nil
	if e.tunnel != nil {
		e.tunnel.ends[e.side] = nil
	} else if r.early[e.id] = slices.DeleteFunc(r.early[e.id], func(other *end) bool { return other == e }); len(r.early[e.id]) == 0 {
		delete(r.early, e.id)
	}
	if e.isLocal() {
		delete(r.local, e.number)
		r.announceLocked(e.number, revoked)
	}
}

// leaveLocked disconnects a caller or handler from its tunnel, and starts the timeout within which it may reconnect.
func (e *end) leaveLocked(revoked bool) {
	r := e.session.relay
	e.detachLocked(revoked)
	if e.tunnel != nil {
		e.tunnel.revoked[e.side] = revoked
		r.watchLocked(e.tunnel)
	}
}

// evictLocked removes a caller or handler from its tunnel. If that client is connected to this node, it gets the
// reason. Call watchLocked afterwards.
func (e *end) evictLocked(why *event.Error) {
	if e.isLocal() {
		e.session.refuseLocked(e.channel, why)
	}
	e.detachLocked(false)
}

func (s *Session) refuseLocked(channel uint64, why *event.Error) {
	s.tellLocked(&frames.Packet{Channel: channel, What: frames.IsState, State: frames.State{Ended: true, Error: why}})
}

// Recheck disconnects the client from each tunnel for which it no longer has permission.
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

// Close ends the session. Its callers and handlers may reconnect to their tunnels in another session.
func (s *Session) Close() {
	r, revoked := s.relay, s.revoked()
	r.mu.Lock()
	defer r.mu.Unlock()
	s.failLocked(event.Errorf(event.CodeUnavailable, "the session is closed"))
	for _, e := range s.ends {
		e.leaveLocked(revoked)
	}
}
