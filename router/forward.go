package router

import (
	"cmp"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/internal/origin"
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

// maxDeclined is how many clusters may decline a request. After that no cluster gets it.
const maxDeclined = 64

// Idempotency keys are normally stored per principal. Requests from linked clusters use forwardedKeys instead, because
// their principal may change between retries. For example, the link may get a new token, or another principal may
// redefine it.
const forwardedKeys = "link/"

// claims records which linked cluster has the sole right to handle a request, and which clusters have declined it.
type claims struct {
	holder   event.Epoch // the cluster that may have begun to handle the request, or zero if there is none
	declined []event.Epoch
}

// allows reports whether the request may be forwarded to the given cluster.
func (c *claims) allows(cluster event.Epoch) bool {
	if !c.holder.IsZero() {
		return cluster == c.holder && !slices.Contains(c.declined, cluster)
	}
	return len(c.declined) < maxDeclined && !slices.Contains(c.declined, cluster)
}

// rightToConnect returns the permission that a caller needs to forward requests into this cluster over a link.
func rightToConnect(link []byte) core.Right {
	return core.Right{Verb: core.Connect, Object: core.Links, Name: string(link)}
}

// rightsToSend returns the rights that a caller needs to send a request.
func rightsToSend(o sendOp) []core.Right {
	rights := core.Appends(o.stream, o.event)
	if o.origin != "" {
		rights = append(rights, rightToConnect(o.link))
	}
	return rights
}

// checkForwarded validates the fields that only a request from another cluster has. A local request always passes.
func checkForwarded(o *sendOp) error {
	switch {
	case o.origin == "" && len(o.link) == 0:
		return nil
	case o.once != nil && len(o.once.digest) > 0:
		return event.Errorf(event.CodeInvalid, "the idempotency key of a request from another cluster has no digest")
	}
	return cmp.Or(event.CheckName("link", o.link), origin.Check(o.origin))
}

// claimOp is a decoded edri.v1.ClaimRequest, with which a linked cluster reserves or declines a request.
type claimOp struct {
	name    []byte
	request event.Position
	cluster event.Epoch
	decline bool
}

func decodeClaim(b []byte) (claimOp, error) {
	var o claimOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetUint64((*uint64)(&o.request))
		case 3:
			var id []byte
			f.SetBytes(&id)
			if len(id) != len(o.cluster) {
				f.Failf("the id of a cluster has %d bytes, not %d", len(o.cluster), len(id))
			}
			copy(o.cluster[:], id)
		case 4:
			f.SetBool(&o.decline)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkClaim(o claimOp) error {
	switch {
	case o.request == 0:
		return event.Errorf(event.CodeInvalid, "request 0: the first position is 1")
	case o.cluster.IsZero():
		return event.Errorf(event.CodeInvalid, "cluster: is missing")
	}
	return checkName(o.name)
}

// claimRequest executes claim_request, by which a linked cluster takes the sole right to handle a request, or declines
// the request. Repeating the operation changes nothing and succeeds.
func claimRequest(tx *core.Tx, o claimOp) ([]byte, error) {
	c, err := getCall(tx, o.request)
	if err != nil {
		return nil, err
	}
	r, ok, err := getRequest(tx, o.request)
	switch {
	case err != nil:
		return nil, err
	case !ok || r.state != requestOpen || tx.Now() >= r.deadline || c != nil && c.isClosed(tx.Now()):
		return nil, event.Errorf(event.CodeAlreadyAnswered, "request %d takes no more responses", o.request)
	case o.decline && slices.Contains(r.declined, o.cluster):
	case !r.allows(o.cluster):
		return nil, event.Errorf(event.CodeExists, "request %d is claimed by another cluster, or cluster %s has declined it", o.request, o.cluster)
	case o.decline && c != nil && c.claimedBy != 0 && c.claimedBy != o.request:
		// The cluster keeps its claim although it declines, because it may have begun an earlier attempt of the
		// request.
		r.declined = append(r.declined, o.cluster)
		putRequest(tx, o.request, &r)
	case o.decline:
		r.holder, r.declined = event.Epoch{}, append(r.declined, o.cluster)
		putRequest(tx, o.request, &r)
		tx.Note(noteDeclined{o.request})
	case r.holder.IsZero():
		r.holder = o.cluster
		putRequest(tx, o.request, &r)
	}
	claimed := wire.AppendUint(nil, 1, uint64(r.deadline-tx.Now()))
	if c != nil {
		c.noteClaim(tx, o.request, r.holder)
		claimed = wire.AppendBytes(claimed, 2, forward.Call(c.hash, time.Duration(c.keep)))
	}
	return wire.AppendMessage(nil, 88, claimed), nil
}

// withdrawOp is a decoded edri.v1.WithdrawRequest, with which a link cancels a request that has not arrived yet.
type withdrawOp struct {
	link    []byte
	key     []byte
	timeout int64
}

func decodeWithdraw(b []byte) (withdrawOp, error) {
	var o withdrawOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.key)
		case 2:
			f.SetInt64(&o.timeout)
		case 3:
			f.SetBytes(&o.link)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkWithdraw(o withdrawOp) error {
	if timeout := time.Duration(o.timeout); timeout < 0 || timeout > maxTimeout {
		return event.Errorf(event.CodeInvalid, "timeout %v is not within 0 and %v", timeout, maxTimeout)
	}
	return cmp.Or(event.CheckName("link", o.link), event.CheckName("idempotency key", o.key))
}

// withdraw executes withdraw_request, which keeps a forwarded request from starting here if it has not arrived yet. It
// stores the request's idempotency key with position 0, which means "withdrawn".
func (m *requestMachine) withdraw(tx *core.Tx, o withdrawOp) ([]byte, error) {
	once := &onceOp{key: o.key, forwarded: true}
	first, used, err := m.reserveKey(tx, once)
	if err != nil {
		return nil, err
	}
	if !used {
		m.storeKey(tx, once, 0, max(tx.Now(), 0)+o.timeout+int64(outcomeKept))
	}
	return wire.AppendMessage(nil, 89, wire.AppendUint(nil, 1, uint64(first))), nil
}

// answerUnclaimed appends an error response that comes from the leader and not from a subscription, such as
// no_responder. It has no effect if a cluster has claimed the request meanwhile.
func (m *requestMachine) answerUnclaimed(tx *core.Tx, o answerOp) error {
	r, ok, err := getRequest(tx, o.request)
	if !ok || err != nil || r.state != requestOpen || !r.holder.IsZero() || tx.Now() >= r.deadline {
		return err
	}
	r.gather = len(r.responses) + 1 // no other response will come
	if _, err := m.take(tx, o.request, &r, nil, o.event); err != nil && event.CodeOf(err) != event.CodeIDConflict {
		return leaderOpError("answer", err)
	}
	return nil
}
