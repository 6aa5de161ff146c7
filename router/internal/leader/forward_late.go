package leader

import (
	"time"

	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// A linked cluster that has claimed a request may answer it after the deadline. So the request stays pending in the
// link's subscription for as long as the router stores the request's state. From time to time the leader delivers the
// request to the link again. The link looks for a response, and gives the request back if there is none.

// The interval between two checks for a late response grows with the time since the deadline, within these bounds.
const (
	minLateCheck = 500 * time.Millisecond
	maxLateCheck = 5 * time.Minute
)

// awaitsLate reports whether a link's subscription keeps an expired request, to wait for a late response from the other
// cluster.
func (q *queue) awaitsLate(r *views.Request) bool {
	switch {
	case !q.Linked || r.State == views.RequestAnswered || r.Claims.Holder.IsZero():
		return false
	case r.Attempts != nil && r.Attempts.Owner == rows.OwnerRun:
		// There is no need to wait: the run retries the request, and that retry gets the response.
		return false
	}
	return q.in[statePostponed] < q.Config.MaxPending/2 // Leave half of max_pending for new requests.
}

// delayLateCheck postpones an expired request until the next check for a late response, and returns true. It returns
// false if the request has just finished such a delay.
func (f *forwarding) delayLateCheck(q *queue, it *openEvent, r *views.Request) bool {
	it.lateCheckDelayed = !it.lateCheckDelayed
	if it.lateCheckDelayed {
		f.postpone(q, it, min(max(time.Duration(f.node.Now()-r.Deadline)/4, minLateCheck), maxLateCheck))
	}
	return it.lateCheckDelayed
}
