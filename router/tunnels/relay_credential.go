package tunnels

import (
	"context"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/ops"
)

// maxRecorded is the largest number of tunnels for which one operation stores the caller's credential.
const maxRecorded = 1000

// Credentials is an interface that a Rights value may also implement, so that the leader can detect revoked tokens and
// keys.
type Credentials interface {
	// Revoked reports whether a credential that was passed to RecordCallers has been revoked.
	Revoked(credential string) bool
}

// Proposer is the part of a consensus.Node that RecordCallers uses.
type Proposer interface {
	Propose(ctx context.Context, op uint32, body []byte) error
}

// recorder stores a client's credential with the tunnels that the client calls, so that the leader notices if the
// credential is revoked.
type recorder struct {
	lifetime   context.Context
	credential string
	proposer   Proposer

	// relay.mu guards the fields below.
	waiting map[event.Position]callerJoin
	running bool
}

// RecordCallers lets the leader end a client's tunnels if the client's credential is revoked. Call it before Handle.
//
// The session then saves the credential whenever the client connects as the caller of a tunnel with stored messages. A
// failed commit is retried until the given context ends, even after Close. An empty credential cannot be revoked.
func (s *Session) RecordCallers(lifetime context.Context, credential string, proposer Proposer) {
	s.recorder = &recorder{lifetime: lifetime, credential: credential, proposer: proposer, waiting: map[event.Position]callerJoin{}}
}

// recordLocked starts to store the credential of a caller that has just connected. It does so only for an open tunnel
// that stores its messages, and whose recorded credential differs.
func (s *Session) recordLocked(t *tunnel, e *end) {
	rec := s.recorder
	if rec == nil || !t.Kept || t.State == stateEnded || t.ends[caller] != e || t.sides[caller].credential == rec.credential {
		return
	}
	rec.waiting[t.ID] = callerJoin{id: t.ID, attachment: e.attachment, serial: e.serial}
	if !rec.running {
		rec.running = true
		// Run in the background, so that closing the session does not block if this node is cut off.
		go rec.run(s.relay)
	}
}

// run commits the credential for the tunnels in rec.waiting, until none is left.
func (rec *recorder) run(r *relay) {
	for joins := rec.take(r); len(joins) > 0; joins = rec.take(r) {
		for part := range slices.Chunk(joins, maxRecorded) {
			body := recordOp{credential: rec.credential, joins: part}.encode()
			for rec.proposer.Propose(rec.lifetime, ops.RecordTunnelCallers, body) != nil {
				if timing.Sleep(rec.lifetime, lookTime) != nil {
					return
				}
			}
		}
	}
}

func (rec *recorder) take(r *relay) []callerJoin {
	r.mu.Lock()
	defer r.mu.Unlock()
	joins := slices.Collect(maps.Values(rec.waiting))
	clear(rec.waiting)
	rec.running = len(joins) > 0
	return joins
}

// checkCredentialLocked checks on the leader whether the recorded credential of a tunnel's caller is revoked.
func (r *relay) checkCredentialLocked(t *tunnel, rights Rights) {
	credentials, ok := rights.(Credentials)
	recorded := t.sides[caller].credential
	revoked := ok && recorded != "" && credentials.Revoked(recorded)
	if revoked != t.credentialRevoked {
		t.credentialRevoked = revoked
		r.watchLocked(t)
	}
}
