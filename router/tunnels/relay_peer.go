package tunnels

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/frames"
)

// PeerStream is this node's connection to another node for tunnels. It announces the callers and handlers that are
// connected to this node, and receives the other node's packets for them. The other node serves the connection as a
// Session.
//
// An announcement is encoded as a join packet without a Ticket. Its Round field holds the counter that tells the client
// from earlier callers or handlers (side.attachment).
type PeerStream struct {
	relay  *relay
	member string // the other node's id, or empty if it is unknown
	ready  chan struct{}
	// This map has this node's callers and handlers that have connected or left since the last call of Take. The value
	// is true if the client's permissions were revoked. relay.mu guards the map.
	changed map[uint64]bool
}

// PeerStreamTo returns a new PeerStream, which carries tunnel traffic from another node. serverID must be the id that
// ConnectMember gets for that node. The stream first announces all callers and handlers that are connected to this
// node.
func (ts *Tunnels) PeerStreamTo(serverID string) *PeerStream {
	r := ts.relay
	r.mu.Lock()
	defer r.mu.Unlock()
	k := &PeerStream{relay: r, member: serverID, ready: make(chan struct{}, 1), changed: map[uint64]bool{}}
	for number := range r.local {
		k.changed[number] = false
	}
	r.peerStreams[k] = struct{}{}
	return k
}

// Close ends the peer stream.
func (k *PeerStream) Close() {
	k.relay.mu.Lock()
	defer k.relay.mu.Unlock()
	delete(k.relay.peerStreams, k)
}

// Ready returns a channel that receives a value when Take may have something to send to the other node.
func (k *PeerStream) Ready() <-chan struct{} { return k.ready }

// Take appends an edri.v1.TunnelPackets to dst, which tells the other node which callers and handlers have connected or
// left. It appends nothing if there are no changes.
func (k *PeerStream) Take(dst []byte) []byte {
	k.relay.mu.Lock()
	defer k.relay.mu.Unlock()
	for number, revoked := range k.changed {
		if len(dst) >= messageBytes {
			break
		}
		delete(k.changed, number)
		p := frames.Packet{Channel: number, What: frames.IsLeave, Revoked: revoked}
		if e := k.relay.local[number]; e != nil {
			p.What, p.Round, p.Join = frames.IsJoin, e.attachment, frames.Join{Tunnel: e.id, Handler: e.side == handler, Serial: e.serial}
		}
		dst = p.Append(dst)
	}
	return dst
}

// Accept passes the packets in an edri.v1.TunnelPackets from the other node to this node's clients. It does not keep
// the message, and never waits.
func (k *PeerStream) Accept(message []byte) error {
	return frames.EachPacket(message, func(p *frames.Packet) error {
		k.relay.mu.Lock()
		defer k.relay.mu.Unlock()
		switch e := k.relay.local[p.Channel]; {
		case e == nil || e.tunnel.Kept || e.tunnel.State == stateEnded:
		case p.What == frames.IsState:
			if k.leadsToLocked(e.tunnel.ends[1-e.side]) {
				e.tellLocked() // the tunnel's other side was told to resume, so tell this side too
			}
		case p.Round == e.tunnel.round():
			e.pushLocked(p)
		}
		return nil
	})
}

// leadsToLocked reports whether a caller or handler is connected to the node at the far end of this stream, as far as
// this node knows.
func (k *PeerStream) leadsToLocked(e *end) bool {
	return e != nil && !e.isLocal() && (k.member == "" || k.member == e.session.member)
}

func (r *relay) announceLocked(number uint64, revoked bool) {
	for k := range r.peerStreams {
		k.changed[number] = revoked
		wakeup.Send(k.ready)
	}
}

// announcedLocked handles another node's announcement that a caller or handler has connected there. If this node has
// not yet applied the commit that attached that client, the announcement waits in relay.early. So this node never needs
// to ask the leader.
func (s *Session) announcedLocked(p *frames.Packet) error {
	r := s.relay
	t, err := r.loadLocked(s.node, p.Join.Tunnel)
	if err != nil && event.CodeOf(err) != event.CodeNotFound {
		return err
	}
	e := &end{session: s, channel: p.Channel, id: p.Join.Tunnel, side: sideOf(p.Join.Handler), attachment: p.Round, serial: p.Join.Serial}
	s.ends[p.Channel], r.early[e.id] = e, append(r.early[e.id], e)
	if err == nil {
		r.connectEarlyLocked(t)
		r.watchLocked(t)
	}
	return nil
}

// connectEarlyLocked connects a tunnel to callers and handlers on other nodes that were announced too early. Each had
// to wait until this node applied the commit that attached it to the tunnel.
func (r *relay) connectEarlyLocked(t *tunnel) {
	if len(r.early[t.ID]) == 0 {
		return
	}
	var applied []*end
	r.early[t.ID] = slices.DeleteFunc(r.early[t.ID], func(e *end) bool {
		if e.attachment > t.sides[e.side].attachment {
			return false
		}
		applied = append(applied, e)
		return true
	})
	if len(r.early[t.ID]) == 0 {
		delete(r.early, t.ID)
	}
	for _, e := range applied {
		r.connectEndLocked(t, e)
	}
}

// PeerStream is like PeerStreamTo, but without the other node's id.
//
// Prefer PeerStreamTo. With more than two nodes, a stream without the id can mistake an outdated tunnel status for the
// current status. A tunnel that passes its messages in memory then stalls until its caller or handler reconnects.
func (ts *Tunnels) PeerStream() *PeerStream { return ts.PeerStreamTo("") }

// Trunk is another name of PeerStream.
type Trunk = PeerStream

// Trunk does the same as PeerStream.
func (ts *Tunnels) Trunk() *Trunk { return ts.PeerStream() }
