package requests

import (
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// A request that crosses a link takes effect in only one cluster. One row on each side ensures this.
//
// In the cluster that sends the request, the request's row names the cluster that has claimed it:
//
//	           claim                 the response, with the acknowledgement
//	unclaimed ───────▶ claimed by C ───────────────────────────────────────▶ answered
//	  │   ▲                 │
//	  │   └─────────────────┘ C declines, and may never claim it again
//	  └─▶ no_responder: the leader finds no cluster that may claim it
//
// In the answering cluster, the request's idempotency key records either the request or its withdrawal, whichever
// arrived first. That cluster declines only after a withdrawal, or after it has itself answered no_responder. So a copy
// of the request that was delayed in the network cannot start the work later.

// Idempotency keys are normally stored per principal. Requests from linked clusters use forwardedKeys instead, because
// their principal may change between retries. For example, the link may get a new token, or another principal may
// redefine it.
const forwardedKeys = "link/"

// ClaimRequest executes claim_request, by which a linked cluster takes the sole right to handle a request, or declines
// the request. Repeating the operation changes nothing and succeeds.
func ClaimRequest(tx *core.Tx, o routerop.Claim) ([]byte, error) {
	c, err := rows.GetCall(tx, o.Request)
	if err != nil {
		return nil, err
	}
	r, ok, err := rows.GetRequest(tx, o.Request)
	switch {
	case err != nil:
		return nil, err
	case !ok || r.State != rows.RequestOpen || tx.Now() >= r.Deadline || c != nil && c.IsClosed(tx.Now()):
		return nil, event.Errorf(event.CodeAlreadyAnswered, "request %d takes no more responses", o.Request)
	case o.Decline && slices.Contains(r.Declined, o.Cluster):
	case !r.Allows(o.Cluster):
		return nil, event.Errorf(event.CodeExists, "request %d is claimed by another cluster, or cluster %s has declined it", o.Request, o.Cluster)
	case o.Decline && c != nil && c.ClaimedBy != 0 && c.ClaimedBy != o.Request:
		// The cluster keeps its claim although it declines, because it may have begun an earlier attempt of the
		// request.
		r.Declined = append(r.Declined, o.Cluster)
		rows.PutRequest(tx, o.Request, &r)
	case o.Decline:
		r.Holder, r.Declined = event.Epoch{}, append(r.Declined, o.Cluster)
		rows.PutRequest(tx, o.Request, &r)
		tx.Note(note.Declined{Position: o.Request})
	case r.Holder.IsZero():
		r.Holder = o.Cluster
		rows.PutRequest(tx, o.Request, &r)
	}
	claimed := wire.AppendUint(nil, 1, uint64(r.Deadline-tx.Now()))
	if c != nil {
		c.NoteClaim(tx, o.Request, r.Holder)
		claimed = wire.AppendBytes(claimed, 2, forward.Call(c.Hash, time.Duration(c.Keep)))
	}
	return wire.AppendMessage(nil, 88, claimed), nil
}

// Withdraw executes withdraw_request, which keeps a forwarded request from starting here if it has not arrived yet. It
// stores the request's idempotency key with position 0, which means "withdrawn".
func (m *Machine) Withdraw(tx *core.Tx, o routerop.Withdraw) ([]byte, error) {
	once := &routerop.Once{Key: o.Key, Forwarded: true}
	first, used, err := m.reserveKey(tx, once)
	if err != nil {
		return nil, err
	}
	if !used {
		m.storeKey(tx, once, 0, max(tx.Now(), 0)+o.Timeout+int64(OutcomeKept))
	}
	return wire.AppendMessage(nil, 89, wire.AppendUint(nil, 1, uint64(first))), nil
}

// answerUnclaimed appends an error response that comes from the leader and not from a subscription, such as
// no_responder. It has no effect if a cluster has claimed the request meanwhile.
func (m *Machine) answerUnclaimed(tx *core.Tx, o routerop.Answer) error {
	r, ok, err := rows.GetRequest(tx, o.Request)
	if !ok || err != nil || r.State != rows.RequestOpen || !r.Holder.IsZero() || tx.Now() >= r.Deadline {
		return err
	}
	r.Gather = len(r.Responses) + 1 // no other response will come
	if _, err := m.take(tx, o.Request, &r, nil, o.Event); err != nil && event.CodeOf(err) != event.CodeIDConflict {
		return routerop.LeaderError("answer", err)
	}
	return nil
}
