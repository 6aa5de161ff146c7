package router

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/event"
)

func (t token) appendTo(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(slices.Grow(dst, tokenBytes), t.generation)
	attempt := uint64(0)
	if t.attempt <= maxAttempt {
		attempt = uint64(t.attempt)
	}
	dst = binary.BigEndian.AppendUint64(dst, tokenOfEvent|attempt<<attemptShift|uint64(t.position))
	dst = binary.BigEndian.AppendUint32(dst, uint32(t.term))
	return binary.BigEndian.AppendUint32(dst, t.lease)
}

// encodeToken encodes the token that identifies a delivery, in the form that is sent to the member.
func (d *dispatcher) encodeToken(t token) []byte {
	b := t.appendTo(make([]byte, 0, tokenBytes+tokenEpochBytes))
	if d.effectKeys == nil {
		return b
	}
	epoch := d.effectKeys.lineage.Current()
	return append(b, epoch[len(epoch)-tokenEpochBytes:]...)
}

// ofThisEpoch reports whether a well-formed delivery token was made in the cluster's current epoch. Before a restore,
// the token's position may have belonged to a different event.
func (d *dispatcher) ofThisEpoch(h Held) bool {
	k, shown := d.effectKeys, h.Token[tokenBytes:]
	if k == nil {
		return len(shown) == 0
	}
	current := k.lineage[len(k.lineage)-1]
	if len(shown) == 0 {
		// The token predates feature.DeliveryIDs. It is valid only if the cluster reached that level in this epoch.
		return h.Position <= k.lastBefore && current.After < k.lastBefore
	}
	return bytes.HasSuffix(current.Epoch[:], shown)
}

// tokenOf parses the delivery token for the event at p. The error code is "stale_token" if an older binary made the
// token, and "invalid" if the token belongs to another event.
func tokenOf(b []byte, p event.Position) (token, *event.Error) {
	t, err := parseToken(b)
	switch {
	case err != nil:
		return t, err
	case t.position == 0:
		return t, staleToken("the token is of an earlier version; position %d is delivered again", p)
	case t.position != p:
		return t, event.Errorf(event.CodeInvalid, "the token is of position %d, not of %d", t.position, p)
	}
	return t, nil
}

// tokenOf returns the token that identifies the current delivery of an event.
func (q *queue) tokenOf(it *item) token {
	return token{q.Generation, it.lease.attempt, it.position, it.lease.term, it.lease.number}
}

// This method reports whether the token identifies the same delivery as the lease.
func (l *lease) is(t token) bool { return l.term == t.term && l.number == t.lease }
