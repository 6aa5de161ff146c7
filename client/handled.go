package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
)

const subscriptionsWait unary[edriv1.WaitSubscriptionRequest, edriv1.SubscriptionHandled] = edriv1connect.SubscriptionsWaitProcedure

// Handled says that a subscription has handled all events up to a position.
type Handled struct {
	Position event.Position
	// Dead lists the positions of the subscription's dead letters up to Position, newest first, at most 100. A
	// projection that the subscription builds lacks these events.
	Dead []event.Position
	// Held lists the events that are blocked by a dead letter with the same ordering key, newest first, at most 100.
	Held []event.Position
	// Lost lists the events that retention or a purge deleted before they were handled, newest first, at most 100. They
	// are listed until somebody dismisses their loss.
	Lost []event.Position
}

// WaitHandled waits until a subscription has handled all events up to a position. Each matching
// event is then done, lost, a dead letter, or held back behind a dead letter. Use it to read your own
// write from a projection that the subscription keeps. Position 0 means the end of the journal at
// the time of the call.
//
// WaitHandled also waits for the retries of an event. If the subscription is paused or has no
// members, it may wait for ever, so give ctx a deadline. The error is not_found if the subscription
// or the position does not exist.
func (c *Client) WaitHandled(ctx context.Context, subscription string, position event.Position) (h Handled, err error) {
	request := &edriv1.WaitSubscriptionRequest{Name: subscription, Position: uint64(position)}
	stayed := c.epochs.stay("the position may belong to another event")
	err = c.await(ctx, c.servers.towardsLeader, func(ctx context.Context, n *server) error {
		response, err := subscriptionsWait.call(ctx, n, request)
		if err != nil {
			return err
		}
		m := response
		request.Position = m.Position // a retry would wait for the same position
		h = Handled{Position: event.Position(m.Position)}
		for _, p := range m.Dead {
			h.Dead = append(h.Dead, event.Position(p))
		}
		for _, p := range m.Held {
			h.Held = append(h.Held, event.Position(p))
		}
		for _, p := range m.Lost {
			h.Lost = append(h.Lost, event.Position(p))
		}
		return nil
	})
	if moved := stayed(); moved != nil && position != 0 {
		return Handled{}, moved
	}
	return h, err
}
