package leader

import (
	"bytes"

	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/token"
)

// The type tokens issues and checks the tokens that identify deliveries.
type tokens struct {

	// These fields are set once, before the first member joins. The keys know the cluster's epochs.
	term       uint64
	effectKeys *effectid.Keys
	// This counter numbers the leader's deliveries. The number goes into the token that identifies a delivery.
	leases uint32
}

// encodeToken encodes the token that identifies a delivery, in the form that is sent to the member.
func (ts *tokens) encodeToken(t token.Token) []byte {
	b := t.AppendTo(make([]byte, 0, token.Bytes+token.EpochBytes))
	epoch := ts.effectKeys.Lineage.Current()
	return append(b, epoch[len(epoch)-token.EpochBytes:]...)
}

// ofThisEpoch reports whether a well-formed delivery token was made in the cluster's current epoch. Before a restore,
// the token's position may have belonged to a different event.
func (ts *tokens) ofThisEpoch(h Held) bool {
	k, shown := ts.effectKeys, h.Token[token.Bytes:]
	current := k.Lineage[len(k.Lineage)-1]
	if len(shown) == 0 {
		// The token predates feature.DeliveryIDs. It is valid only if the cluster reached that level in this epoch.
		return h.Position <= k.LastBefore && current.After < k.LastBefore
	}
	return bytes.HasSuffix(current.Epoch[:], shown)
}

// tokenOf returns the token that identifies the current delivery of an event.
func (q *queue) tokenOf(it *openEvent) token.Token {
	return token.Token{Generation: q.Generation, Attempt: it.lease.attempt, Position: it.position, Term: it.lease.term, Lease: it.lease.number}
}

// This method reports whether the token identifies the same delivery as the lease.
func (l *lease) is(t token.Token) bool { return l.term == t.Term && l.number == t.Lease }
