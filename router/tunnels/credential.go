package tunnels

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// The caller of a kept tunnel may stay away for days, and its principal may have several tokens or keys.
// So the node that a caller joins records the credential in the row, and the leader watches it.

// maxRecorded is how many callers one operation records.
const maxRecorded = 1000

// Credentials is an optional part of Rights.
type Credentials interface {
	// Revoked reports whether a credential that RecordCallers got was taken away.
	Revoked(credential string) bool
}

// Proposer is the part of a consensus.Node that RecordCallers uses.
type Proposer interface {
	Propose(ctx context.Context, op uint32, body []byte) error
}

// callerJoin names one join of a tunnel's caller.
type callerJoin struct {
	id                 event.Position
	attachment, serial uint64
}

// recordOp is record_tunnel_callers: 1 the credential, 2 three uvarints for each join.
type recordOp struct {
	credential string
	joins      []callerJoin
}

func (o recordOp) encode() []byte {
	var joins []byte
	for _, j := range o.joins {
		joins = binary.AppendUvarint(joins, uint64(j.id))
		joins = binary.AppendUvarint(joins, j.attachment)
		joins = binary.AppendUvarint(joins, j.serial)
	}
	return wire.AppendBytes(wire.AppendBytes(nil, 1, o.credential), 2, joins)
}

func decodeRecord(b []byte) (recordOp, error) {
	var o recordOp
	var joins []byte
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.credential)
		case 2:
			f.SetBytes(&joins)
		default:
			f.Unknown()
		}
	}
	if err := f.Err(); err != nil {
		return o, err
	}
	r := wire.ReadRow(joins)
	for r.More() {
		o.joins = append(o.joins, callerJoin{id: event.Position(r.Uvarint()), attachment: r.Uvarint(), serial: r.Uvarint()})
	}
	return o, r.Done(wire.ErrMalformed, "joins")
}

// recordCallers executes record_tunnel_callers. A late record does not replace that of a newer join.
func recordCallers(tx *core.Tx, o recordOp) ([]byte, error) {
	for _, j := range o.joins {
		t, err := rows(tx.Get).tunnel(j.id)
		if event.CodeOf(err) == event.CodeNotFound {
			continue
		}
		if err != nil {
			return nil, err
		}
		s := &t.sides[caller]
		if t.State != stateEnded && s.attachment == j.attachment && s.serial <= j.serial {
			s.credential, s.serial = o.credential, j.serial
			save(tx, t)
		}
	}
	return nil, nil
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
		go rec.run(s.relay) // the session's end must not wait for a node that is cut off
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
