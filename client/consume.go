package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/consumer"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers"
)

// Consume joins a subscription as a member and handles deliveries until ctx ends; see managers.Cluster. It also returns
// when the client is closed, or with the last error when no server has been available for Config.GiveUpAfter.
//
// Consume does not wait for a handler that has run for twice k.Timeout. If all k.Concurrency handlers hang like this,
// it fails with deadline_exceeded.
//
// The callback k.Refused may be called from several goroutines, and the member receives nothing while that callback
// runs.
func (c *Client) Consume(ctx context.Context, subscription string, k managers.Consumer) error {
	return consumer.Run(ctx, &c.cluster, &c.tunnels, subscription, k)
}

// Epoch implements managers.EpochReader. It asks the server that Consume and Work would ask.
func (c *Client) Epoch(ctx context.Context) (epoch event.Epoch, err error) {
	err = c.cluster.AskLeader(ctx, func(ctx context.Context, n *nodes.Server) error {
		status, err := n.AskStatus(ctx)
		if err == nil {
			err = c.cluster.Servers.Adopt(n, status)
		}
		if err != nil {
			return err
		}
		copy(epoch[:], status.Epoch)
		return nil
	})
	return epoch, err
}

const subscriptionsWait nodes.Unary[edriv1.WaitSubscriptionRequest, edriv1.SubscriptionHandled] = rpcnames.SubscriptionsWaitProcedure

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
	stayed := c.cluster.Epochs.Stay("the position may belong to another event")
	err = c.cluster.Await(ctx, c.cluster.Servers.TowardsLeader, func(ctx context.Context, n *nodes.Server) error {
		response, err := subscriptionsWait.Call(ctx, n, request)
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
