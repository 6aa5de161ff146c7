package leader

import (
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// If a local subscription matches a request without naming its exact type, the leader cannot tell whether it will
// answer or only observe. So the local subscription gets the request first, and linked clusters get it afterwards.

// localFirstWait is how long links wait for a subscription whose members are too busy to take a request.
const localFirstWait = time.Second

// localRetryWait is how long links wait while a local subscription retries a request. They never wait for more than
// half of the request's timeout. So a handler has time to retry, but a broken observer cannot prevent forwarding.
const localRetryWait = 10 * time.Second

// takesTurns reports whether links and local subscriptions must get a request one after the other, and never both at
// once.
func takesTurns(r *views.Request) bool { return r.Gather == 1 }

// waitsForLocal reports whether links must wait before they forward a request that no cluster has claimed. They wait if
// a local subscription has begun the request, or is about to begin it.
func (f *forwarding) waitsForLocal(v *core.View, rec *log.Record, h *event.Header, r *views.Request) bool {
	if !takesTurns(r) || !r.Claims.Holder.IsZero() {
		return false
	}
	young := f.node.Now() < rec.Stamp+int64(localFirstWait)
	patient := f.node.Now() < rec.Stamp+min(int64(localRetryWait), (r.Deadline-rec.Stamp)/2)
	for q := range f.subs.matcher.matching(h, rec.Stream, rec.Stamp) {
		if q.Linked {
			continue
		}
		it := q.open[rec.Position]
		if it.isBegun() && (patient || it.state == stateLeased) || q.hasEarlierAttempt(v, r.Attempts) {
			return true
		}
		owes := it != nil && it.state != statePostponed || it == nil && rec.Position > q.position(f.subs.live)
		if owes && young && !q.Paused && len(q.members) > 0 {
			return true
		}
	}
	return false
}

// hasEarlierAttempt reports whether a member is still working on an earlier attempt of a retried request. c describes
// the request's attempts, and may be nil.
func (q *queue) hasEarlierAttempt(v *core.View, c *rows.Call) bool {
	if c == nil || c.First == c.Last {
		return false
	}
	attempts, err := c.Attempts(rows.GetterOf(v), rows.RecentAttempts)
	return err != nil || slices.ContainsFunc(attempts[1:], func(p event.Position) bool {
		// If the attempts could not be read (err != nil), assume that a member is working on one.
		it := q.open[p]
		return it != nil && it.state == stateLeased
	})
}

// waitsForEarlierAttempt reports whether the retry of a request must wait until a member has finished an earlier
// attempt. With the unhashed id format, each attempt has a different effect id, so an external service would do the
// work twice.
func (q *queue) waitsForEarlierAttempt(v *core.View, c *rows.Call) bool {
	return q.hasEarlierAttempt(v, c) && !q.Linked && q.ids.forms.At(q.Generation, c.Last).Form != rows.FormHashed
}

// isBegun reports whether a member is handling the event, or an attempt has already failed. The receiver may be nil.
func (it *openEvent) isBegun() bool {
	return it != nil && it.state != statePostponed && (it.state == stateLeased || it.state == stateFailing || it.attempts > 0)
}

// waitsForLinks reports whether another cluster has claimed a request, or a link is about to claim it.
func (f *forwarding) waitsForLinks(rec *log.Record, h *event.Header, r *views.Request) bool {
	if !takesTurns(r) {
		return false
	}
	for q := range f.subs.matcher.matching(h, rec.Stream, rec.Stamp) {
		if it := q.open[rec.Position]; q.Linked && it != nil && it.state == stateLeased {
			return true
		}
	}
	return !r.Claims.Holder.IsZero()
}
