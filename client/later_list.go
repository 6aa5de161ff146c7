package client

import (
	"context"
	"iter"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
)

const delayedList unary[edriv1.ListLaterRequest, edriv1.ListLaterResponse] = edriv1connect.DelayedListProcedure

// DelayedEvent is an event that waits to be appended to Stream at the time At.
type DelayedEvent struct {
	Event  event.Event
	Stream string
	At     time.Time
}

// DelayedQuery selects delayed events by their streams. An empty field matches all events.
type DelayedQuery struct {
	Stream, StreamPrefix string      // events of this stream, or of all streams with this prefix
	Consistency          Consistency // how fresh the answer must be
}

// DelayedEvents lists the events that AppendLater has scheduled and that are not appended yet, in no particular order.
// It leaves out the streams that the caller may not read. The sequence ends after the first error.
func (c *Client) DelayedEvents(ctx context.Context, q DelayedQuery) iter.Seq2[DelayedEvent, error] {
	return func(yield func(DelayedEvent, error) bool) {
		request := &edriv1.ListLaterRequest{Stream: q.Stream, StreamPrefix: q.StreamPrefix}
		for more := true; more; {
			page, err := askIfKnown(ctx, c.askState(fromNode, q.Consistency, &request.Consistency), delayedList, request)
			if err != nil {
				yield(DelayedEvent{}, err)
				return
			}
			for _, m := range page.Events {
				if d, err := newDelayedEvent(m); !yield(d, err) || err != nil {
					return
				}
			}
			request.After = page.Next
			more = len(page.Next) > 0
		}
	}
}

func newDelayedEvent(m *edriv1.AppendLater) (DelayedEvent, error) {
	encoded, err := proto.Marshal(m.Event)
	if err != nil {
		return DelayedEvent{}, event.Errorf(event.CodeInternal, "decode delayed event: %v", err)
	}
	e, err := event.DecodeEvent(encoded)
	return DelayedEvent{Event: e, Stream: m.Stream, At: timeOf(m.At)}, err
}
