package tunnels

import (
	"context"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

// maxRecorded is how many callers one operation records.
const maxRecorded = 1000

// Credentials is an optional part of Rights.
type Credentials interface {
	// Revoked reports whether a credential that was passed to RecordCallers has been revoked.
	Revoked(credential string) bool
}

// Proposer is the part of a consensus.Node that RecordCallers uses.
type Proposer interface {
	Propose(ctx context.Context, op uint32, body []byte) error
}

// recorder proposes the credential of one session.
type recorder struct {
	lifetime   context.Context
	credential string
	proposer   Proposer

	// The relay's mu guards the rest.
	waiting map[event.Position]callerJoin
	running bool
}

// RecordCallers makes the session record its credential in the kept tunnels that it joins as the caller.
// An empty credential cannot be revoked. A record is retried until lifetime ends, also after Close.
// Call RecordCallers before Handle.
func (s *Session) RecordCallers(lifetime context.Context, credential string, proposer Proposer) {
	s.recorder = &recorder{lifetime: lifetime, credential: credential, proposer: proposer, waiting: map[event.Position]callerJoin{}}
}

// recordLocked records the credential of an end that has joined, if the row needs it.
func (s *Session) recordLocked(t *tunnel, e *end) {
	rec := s.recorder
	if rec == nil || !t.Kept || t.State == stateEnded || t.ends[caller] != e || t.sides[caller].credential == rec.credential {
		return
	}
	v := s.node.View()
	defer v.Close()
	if v.Feature < feature.TunnelCredentials {
		return
	}
	rec.waiting[t.ID] = callerJoin{id: t.ID, attachment: e.attachment, serial: e.serial}
	if !rec.running {
		rec.running = true
		// Run in the background, so that closing the session does not block if this node is cut off.
		go rec.run(s.relay)
	}
}

// run proposes the waiting joins until none is left.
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

// checkCredentialLocked notes on the leader that the recorded credential of a tunnel's caller is revoked.
func (r *relay) checkCredentialLocked(t *tunnel, rights Rights) {
	credentials, ok := rights.(Credentials)
	recorded := t.sides[caller].credential
	revoked := ok && recorded != "" && credentials.Revoked(recorded)
	if revoked != t.credentialRevoked {
		t.credentialRevoked = revoked
		r.watchLocked(t)
	}
}
