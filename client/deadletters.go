package client

import (
	"context"
	"iter"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

const (
	subscriptionsListDead nodes.Unary[edriv1.ListDeadRequest, edriv1.ListDeadResponse] = rpcnames.SubscriptionsListDeadProcedure
	subscriptionsRedrive  nodes.Unary[edriv1.Redrive, edriv1.Redriven]                 = rpcnames.SubscriptionsRedriveProcedure
	subscriptionsDismiss  nodes.Unary[edriv1.Dismiss, edriv1.Dismissed]                = rpcnames.SubscriptionsDismissProcedure
)

// DeadLetter is an event that a subscription has stopped trying to deliver.
type DeadLetter struct {
	Position event.Position
	// Event is nil if retention has deleted the event, or if the caller may not read it.
	Event *event.Recorded
	// Stamp is when the event became a dead letter.
	Stamp time.Time
	// Attempts have no reasons if the event is deleted, because a reason may quote its event.
	Attempts []Attempt
	// Hidden says that the event exists, but the caller may not read its stream.
	Hidden bool
}

// Attempt records when and why a delivery failed.
type Attempt struct {
	Stamp  time.Time
	Reason string
}

// DeadLetters returns a subscription's dead letters, in the order of positions. The
// sequence ends after the first error.
func (c *Client) DeadLetters(ctx context.Context, subscription string, consistency Consistency) iter.Seq2[DeadLetter, error] {
	return c.DeadLettersAfter(ctx, subscription, 0, consistency)
}

// DeadLettersAfter is like DeadLetters, but starts after the given position. Use it to resume a listing.
func (c *Client) DeadLettersAfter(ctx context.Context, subscription string, after event.Position, consistency Consistency) iter.Seq2[DeadLetter, error] {
	return func(yield func(DeadLetter, error) bool) {
		request := &edriv1.ListDeadRequest{Subscription: subscription, After: uint64(after)}
		for more := true; more; {
			page, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, consistency, &request.Consistency), subscriptionsListDead, request)
			if err != nil {
				yield(DeadLetter{}, err)
				return
			}
			for _, m := range page.Dead {
				letter, err := newDeadLetter(m)
				if !yield(letter, err) || err != nil {
					return
				}
				request.After = m.Position
			}
			more = page.More && len(page.Dead) > 0
		}
	}
}

func newDeadLetter(m *edriv1.DeadLetter) (DeadLetter, error) {
	letter := DeadLetter{Position: event.Position(m.Position), Stamp: time.Unix(0, m.Stamp).UTC(), Hidden: m.Hidden}
	for _, a := range m.Attempts {
		letter.Attempts = append(letter.Attempts, Attempt{Stamp: time.Unix(0, a.Stamp).UTC(), Reason: a.Reason})
	}
	if m.Event == nil {
		return letter, nil
	}
	b, err := proto.Marshal(m.Event)
	if err != nil {
		return letter, event.Errorf(event.CodeInternal, "decode dead letter at position %d: %v", m.Position, err)
	}
	recorded, err := runwire.DecodeRecorded(b)
	letter.Event = &recorded
	return letter, err
}

// Dismiss deletes dead letters that nobody has to handle any more, and returns how many. An event in the dead-letter
// stream records the reason. The events that the dead letters held back are delivered.
//
// A call without positions is invalid; see DismissAll. If the error is outcome_unknown, the call may
// have taken effect.
func (c *Client) Dismiss(ctx context.Context, subscription, reason string, positions ...event.Position) (count int, err error) {
	if len(positions) == 0 {
		return 0, event.Errorf(event.CodeInvalid, "Dismiss got no positions; for all dead letters, call DismissAll")
	}
	return c.dismiss(ctx, subscription, reason, positions)
}

// DismissAll is like Dismiss, for all dead letters of a subscription, up to 1,000 per call.
func (c *Client) DismissAll(ctx context.Context, subscription, reason string) (count int, err error) {
	return c.dismiss(ctx, subscription, reason, nil)
}

func (c *Client) dismiss(ctx context.Context, subscription, reason string, positions []event.Position) (int, error) {
	request := &edriv1.Dismiss{Subscription: subscription, Reason: reason}
	for _, p := range positions {
		request.Positions = append(request.Positions, uint64(p))
	}
	response, err := nodes.Invoke(ctx, c.cluster.Once, subscriptionsDismiss, request)
	return int(response.GetCount()), err
}

// Redrive queues dead letters for delivery again, resets their attempts, and returns how many. A call without
// positions is invalid; see RedriveAll.
//
// If the error is outcome_unknown, the call may have taken effect. The events are then waiting, handled, or dead
// letters again.
func (c *Client) Redrive(ctx context.Context, subscription string, positions ...event.Position) (count int, err error) {
	if len(positions) == 0 {
		return 0, event.Errorf(event.CodeInvalid, "Redrive got no positions; for all dead letters, call RedriveAll")
	}
	return c.redrive(ctx, subscription, positions)
}

// RedriveAll is like Redrive, for all dead letters of a subscription, up to 1,000 per call.
func (c *Client) RedriveAll(ctx context.Context, subscription string) (count int, err error) {
	return c.redrive(ctx, subscription, nil)
}

func (c *Client) redrive(ctx context.Context, subscription string, positions []event.Position) (int, error) {
	request := &edriv1.Redrive{Subscription: subscription}
	for _, p := range positions {
		request.Positions = append(request.Positions, uint64(p))
	}
	response, err := nodes.Invoke(ctx, c.cluster.Once, subscriptionsRedrive, request)
	return int(response.GetCount()), err
}
