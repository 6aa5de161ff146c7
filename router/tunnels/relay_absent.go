package tunnels

import "github.com/edri-io/edri/event"

// The caller of a kept tunnel may stay away for hours. The row has only its principal, which may have
// other tokens or keys. So the session that the caller has left goes on watching its credential.

// noteAbsentLocked is called before an end leaves its session.
func (e *end) noteAbsentLocked() {
	s := e.session
	if !e.isLocal() || e.side != caller || !e.tunnel.Kept || e.tunnel.State == stateEnded {
		return
	}
	if s.absent == nil {
		s.absent = map[event.Position]uint64{}
	}
	s.absent[e.id], s.relay.absent[e.id] = e.attachment, s
}

// dropAbsentLocked ends the watch: the caller is back or replaced, or the tunnel has ended.
func (r *relay) dropAbsentLocked(id event.Position) {
	if s := r.absent[id]; s != nil {
		delete(s.absent, id)
		delete(r.absent, id)
	}
}

// AbsentCallers reports whether callers have left the session and not returned. If its credential is
// revoked, losses has a body of the operation lose_tunnel_end for each. It may be called after Close.
func (s *Session) AbsentCallers() (losses [][]byte, absent bool) {
	revoked := s.revoked()
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	if revoked {
		for id, attachment := range s.absent {
			o := loseOp{id: id, attachment: attachment, reason: "the tunnel's caller has lost its rights"}
			losses = append(losses, o.encode())
		}
	}
	return losses, len(s.absent) > 0
}
