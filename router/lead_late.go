package router

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// A cluster that has claimed a request may answer it after its deadline. So the request stays in the link's
// queue while its outcome is known. The link gets it from time to time, looks for the response, and gives it back.

// The interval between two checks for a late response grows with the time since the deadline, within these bounds.
const (
	minLateCheck = 500 * time.Millisecond
	maxLateCheck = 5 * time.Minute
)

// awaitsLate reports whether the queue keeps a request whose deadline has passed.
func (q *queue) awaitsLate(v *core.View, r *Request) bool {
	switch {
	case !q.Linked || v.Feature < feature.Calls || r.State == RequestAnswered || r.claims.holder.IsZero():
		return false
	case r.call != nil && r.call.owner == ownerRun:
		// The run's next attempt gets the response.
		return false
	}
	return q.in[stateAside] < q.Config.MaxPending/2 // new requests must have room
}

// delayLateCheck postpones an expired request until the next check for a late response, and returns true. It returns
// false if the request has just finished such a delay.
func (d *dispatcher) delayLateCheck(q *queue, it *item, r *Request) bool {
	it.lateCheckDelayed = !it.lateCheckDelayed
	if it.lateCheckDelayed {
		d.setAside(q, it, min(max(time.Duration(d.node.Now()-r.Deadline)/4, minLateCheck), maxLateCheck))
	}
	return it.lateCheckDelayed
}
