package leader

import (
	"fmt"
	"log/slog"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// warningCounts counts events that a subscription may treat differently than its owner expects. The counts exist only
// in the leader's memory, so a new leader or a seek starts from zero.
type warningCounts struct {
	keyless  int // events that lack the subscription's ordering key
	answered int // requests that were skipped because they already had their response
	closed   int // requests that were skipped because they had expired or were given up

	repeatedUntil int64 // when the alarm about repeated effects ends; see alarmRepeated
}

// The type alarms tells operators about subscriptions that need their attention. It delivers nothing and proposes
// nothing.
type alarms struct {
	node   Node
	logger *slog.Logger
	subs   *subscriptions
}

// countKeyless counts a newly matched event if it lacks the subscription's ordering key.
func (a *alarms) countKeyless(q *queue, it *openEvent) {
	if it.key != 0 || q.Config.OrderingKey == "" || q.Linked {
		return
	}
	q.warnings.keyless++
	if q.warnings.keyless == 1 {
		a.logger.Warn("an event lacks its subscription's ordering key, and is delivered in any order",
			"subscription", q.Config.Name, "ordering_key", q.Config.OrderingKey, "position", uint64(it.position))
	}
}

// countSkippedRequest counts a request that is skipped because it no longer accepts responses.
func (a *alarms) countSkippedRequest(q *queue, it *openEvent, r *views.Request) {
	if q.Linked {
		return
	}
	if r.State != views.RequestAnswered {
		q.warnings.closed++
		return
	}
	q.warnings.answered++
	if q.warnings.answered == 1 {
		a.logger.Warn("a subscription skips requests that are already answered", "subscription", q.Config.Name, "position", uint64(it.position))
	}
}

// warnOfAttemptID logs, once for each member, that a repeated request has a new effect id. Call it for deliveries whose
// id depends on the position p. If the event is no request that may be repeated, c is nil.
func (a *alarms) warnOfAttemptID(m *Member, p event.Position, c *rows.Call) {
	if c == nil || p == c.First || m.warnedOfID {
		return
	}
	m.warnedOfID = true
	a.logger.Warn("a repeated request has a new effect id, so other systems may do its work twice",
		"subscription", m.queue.Config.Name, "member", m.name, "position", uint64(p), "first_attempt", uint64(c.First))
}

// warnOfRemovedHeaders logs a warning if an updated subscription still pushes, but has lost its custom headers.
func (a *alarms) warnOfRemovedHeaders(was *event.Target, updated *views.Subscription) {
	is := updated.Config.Target
	if was == nil || was.Headers == "" || is == nil || is.Push == "" || is.Headers != "" {
		return
	}
	a.logger.Warn("an update has removed a push's custom headers",
		"subscription", updated.Config.Name, "headers", was.Headers, "principal", updated.Actor)
}

func (r *Leader) warningCountsOf(generation uint64) warningCounts {
	d := r.leading.Load()
	if d == nil {
		return warningCounts{}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if q := d.subs.byGeneration[generation]; q != nil {
		return q.warnings
	}
	return warningCounts{}
}

// DeliveryWarnings returns warnings about events without an ordering key, and about skipped requests. Only the leader
// has these warnings.
func (i *Info) DeliveryWarnings() (list []string) {
	if n := i.warnings.keyless; n > 0 {
		list = append(list, fmt.Sprintf("the ordering key %q was missing from %s, and such events are delivered in any order; "+
			"to order by the field id of the data, write /id", i.Config.OrderingKey, plural.Count(n, "event")))
	}
	if n := i.warnings.answered; n > 0 {
		list = append(list, plural.Count(n, "request was", "requests were")+" already answered, and so not delivered; "+
			"to see every request, read or follow the history instead")
	}
	if n := i.warnings.closed; n > 0 {
		list = append(list, "the subscription skipped "+plural.Count(n, "request")+" that had expired or been given up")
	}
	return list
}
