package client

import (
	"context"
	"iter"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	lossesList                  nodes.Unary[edriv1.ListLossesRequest, edriv1.ListLossesResponse] = rpcnames.LossesListProcedure
	lossesDismissOfSubscription nodes.Unary[edriv1.DismissLosses, edriv1.Dismissed]              = rpcnames.LossesDismissOfSubscriptionProcedure
	lossesDismissOfLink         nodes.Unary[edriv1.DismissLosses, edriv1.Dismissed]              = rpcnames.LossesDismissOfLinkProcedure
)

// RecordedLoss says that a subscription or link will never get some events. The cluster keeps it until somebody
// dismisses it, even if the subscription or link is deleted.
type RecordedLoss struct {
	Kind string // "subscription" or "link"
	Name string
	// Number identifies the loss in the cluster. A loss that grows gets a new number.
	Number uint64
	// By is "retention", "rule", "purge", "filter", or "gap" if the other side of a link has deleted the events.
	By   string
	Dead bool // the events were dead letters
	// Events counts the lost events. If More is true, the count may be too low.
	Events uint64
	More   bool
	// Positions covers all lost events, oldest first. It may cover other positions too. The positions of a gap are
	// those of the other side.
	Positions []PositionRange
	// Stamp is when the latest of the events was lost.
	Stamp time.Time
	// Alarm is true if the loss raises an alarm.
	Alarm bool
}

// PositionRange is the positions from From to To, inclusive.
type PositionRange struct{ From, To event.Position }

// LossQuery selects recorded losses. An empty field matches all losses.
type LossQuery struct {
	Kind, Name  string      // as in RecordedLoss
	Consistency Consistency // how fresh the answer must be
}

// Losses lists the losses that nobody has dismissed. Those that raise an alarm come first. It leaves out the
// subscriptions and links that the caller may not read. The sequence ends after the first error.
func (c *Client) Losses(ctx context.Context, q LossQuery) iter.Seq2[RecordedLoss, error] {
	return func(yield func(RecordedLoss, error) bool) {
		request := &edriv1.ListLossesRequest{Kind: q.Kind, Name: q.Name}
		for more := true; more; {
			page, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, q.Consistency, &request.Consistency), lossesList, request)
			if err != nil {
				yield(RecordedLoss{}, err)
				return
			}
			for _, m := range page.Losses {
				if !yield(newRecordedLoss(m), nil) {
					return
				}
			}
			request.After = page.Next
			more = len(page.Next) > 0
		}
	}
}

func newRecordedLoss(m *edriv1.RecordedLoss) RecordedLoss {
	l := RecordedLoss{
		Kind: m.Kind, Name: m.Name, Number: m.Number, By: m.By, Dead: m.Dead,
		Events: m.Events, More: m.More, Stamp: timeOf(m.Stamp), Alarm: m.Alarm,
	}
	for _, r := range m.Positions {
		l.Positions = append(l.Positions, PositionRange{event.Position(r.From), event.Position(r.To)})
	}
	return l
}

// DismissLosses deletes the recorded losses with the given numbers, and returns how many it has found. The kind is
// "subscription" or "link". If the error is outcome_unknown, the call may have taken effect, and is safe to repeat.
func (c *Client) DismissLosses(ctx context.Context, kind, name string, numbers ...uint64) (count int, err error) {
	if len(numbers) == 0 {
		return 0, event.Errorf(event.CodeInvalid, "DismissLosses got no numbers; for all losses, call DismissAllLosses")
	}
	return c.dismissLosses(ctx, kind, &edriv1.DismissLosses{Name: name, Numbers: numbers})
}

// DismissAllLosses is like DismissLosses, for all losses of a subscription or link. That includes losses which the
// caller has not seen yet.
func (c *Client) DismissAllLosses(ctx context.Context, kind, name string) (count int, err error) {
	return c.dismissLosses(ctx, kind, &edriv1.DismissLosses{Name: name})
}

func (c *Client) dismissLosses(ctx context.Context, kind string, request *edriv1.DismissLosses) (int, error) {
	procedure := lossesDismissOfSubscription
	if kind == "link" {
		procedure = lossesDismissOfLink
	} else if kind != "subscription" {
		return 0, event.Errorf(event.CodeInvalid, "kind %.80q: is neither subscription nor link", kind)
	}
	response, err := nodes.Invoke(ctx, c.cluster.Once, procedure, request)
	return int(response.GetCount()), err
}
