package forward

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
)

// Calls are the calls by which a link forwards requests. Package client implements them. Each
// retries while the cluster is away, and each may be repeated.
type Calls interface {
	// Subscribe makes a link's subscription, which begins now. If a link has made it before, it keeps
	// its progress, and also its settings unless replace is set. The error is invalid if a program has the name.
	Subscribe(ctx context.Context, s event.Subscription, replace bool) error
	// Claim reserves a delivered request for a cluster, and returns the time until its deadline. With
	// decline, it gives the claim up for good. The error is exists if the cluster may not have the
	// request, and already_answered if the request has ended.
	Claim(ctx context.Context, subscription string, request event.Position, cluster event.Epoch, decline bool) (time.Duration, error)
	// ClaimCall is Claim without decline. It also returns the request's call for Key, or "" if it has none.
	ClaimCall(ctx context.Context, subscription string, request event.Position, cluster event.Epoch) (time.Duration, string, error)
	// Forward makes a request that lasts until the deadline of ctx, and returns its response.
	Forward(ctx context.Context, r *Request) (event.Recorded, error)
	// Withdraw makes sure that the request is never made, unless it was made already. Then Withdraw
	// returns its position.
	Withdraw(ctx context.Context, r *Request) (event.Position, error)
}

// Request is a request on its way to another cluster.
type Request struct {
	Stream string
	Event  event.Event
	Origin string // see package origin
	Link   string // the link's name at the cluster that gets the request
	Key    string // the idempotency key; empty: the request is not recorded
}

// Change is a change of a subscription.
type Change struct {
	Done  chan struct{} // closed when the change is applied
	Stamp int64         // of its entry; set before Done is closed
}

// Applied returns the change's stamp. It returns 0 if the change is nil or has not happened.
func (c *Change) Applied() int64 {
	if c == nil {
		return 0
	}
	select {
	case <-c.Done:
		return c.Stamp
	default:
		return 0
	}
}
