package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Backlog describes the unfinished events of a subscription.
type Backlog struct {
	// Matching counts the matching events that the subscription's cursor has not reached yet, up to 10,000. If More
	// is true, there may be more such events.
	Matching int
	More     bool
	// Pending lists the oldest events that the subscription has reached but not finished, sorted by position.
	Pending []PendingEvent
}

// PendingEvent is an event that a subscription's cursor has reached, but whose handling is not finished.
type PendingEvent struct {
	Position event.Position
	// Attempts counts the failed attempts. Last is the latest of them, if any.
	Attempts int
	Last     Attempt
	// Next is when the next attempt may be made; zero means now.
	Next time.Time
	// InFlight is true while a member of the subscription is handling the event.
	InFlight bool
	// Behind is the position of the event that blocks this event, or 0 if there is none. The blocking event has the
	// same ordering key, and must be finished first. Held is true if the blocking event is a dead letter.
	Behind event.Position
	Held   bool
}

// SubscriptionBacklog is like Subscription, but also sets Backlog. The backlog lists up to the given number of pending
// events, at most 1,000.
func (c *Client) SubscriptionBacklog(ctx context.Context, name string, pending int, consistency Consistency) (info SubscriptionInfo, err error) {
	if err := event.CheckName("subscription", name); err != nil {
		return info, err
	}
	if pending < 0 || pending > maxPendingListed {
		return info, event.Errorf(event.CodeInvalid, "%d pending events: must be 0 to %d", pending, maxPendingListed)
	}
	return c.getSubscription(ctx, consistency, &edriv1.GetSubscriptionRequest{
		Name: name, Backlog: true, Pending: uint32(pending),
	})
}

// RetryPending ends the backoff of a pending event, so that it is delivered again at once. The error is
// not_found if the event is not pending, and check_failed if it does not wait for a retry.
func (c *Client) RetryPending(ctx context.Context, subscription string, p event.Position) error {
	_, err := c.commitOne(ctx, keyOp(ops.ChangePending, &edriv1.ChangePending{Subscription: subscription, Position: uint64(p)}))
	return err
}

// SkipPending finishes a pending event without handling it. An event in the dead-letter stream records the reason. If
// a member is handling the event, the cluster refuses that handler's result and all its effects. The error is
// not_found if the event is not pending.
func (c *Client) SkipPending(ctx context.Context, subscription string, p event.Position, reason string) error {
	_, err := c.commitOne(ctx, keyOp(ops.ChangePending, &edriv1.ChangePending{Subscription: subscription, Position: uint64(p), Skip: true, Reason: reason}))
	return err
}

const maxPendingListed = 1000

func newBacklog(m *edriv1.SubscriptionBacklog) *Backlog {
	b := &Backlog{Matching: int(m.Matching), More: m.More}
	for _, p := range m.Pending {
		e := PendingEvent{
			Position: event.Position(p.Position), Attempts: int(p.Attempts), InFlight: p.InFlight, Behind: event.Position(p.Behind), Held: p.Held,
		}
		if p.Last != nil {
			e.Last = Attempt{Stamp: time.Unix(0, p.Last.Stamp).UTC(), Reason: p.Last.Reason}
		}
		if p.Next != 0 {
			e.Next = time.Unix(0, p.Next).UTC()
		}
		b.Pending = append(b.Pending, e)
	}
	return b
}
