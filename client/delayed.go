package client

import (
	"context"
	"iter"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/internal/format/spans"
)

const (
	schedulesAppendLater nodes.Unary[edriv1.AppendLater, edriv1.AppendsLater]        = rpcnames.SchedulesAppendLaterProcedure
	schedulesCancelLater nodes.Unary[edriv1.CancelLater, edriv1.CancelLaterResponse] = rpcnames.SchedulesCancelLaterProcedure
)

// AppendLater makes the cluster append an event to a stream at the given time, or at once if that time has passed. The
// stream's revision is not checked. The boolean result is true if the same event was already scheduled. An event
// without an ID gets a new one, so a second call adds a second event.
//
// Each due time makes another event: an event with an ID is appended as ID@TIME.
func (c *Client) AppendLater(ctx context.Context, stream string, e event.Event, at time.Time) (duplicate bool, err error) {
	if spans.On() {
		end := startSending(ctx, "send", spans.Producer, &e)
		defer func() { end(err) }()
	}
	request, err := laterMessage(stream, e, at)
	if err != nil {
		return false, err
	}
	unsure := false
	err = c.cluster.Repeat(ctx, func(ctx context.Context, n *nodes.Server) error {
		response, err := schedulesAppendLater.Call(ctx, n, request)
		if err == nil {
			duplicate = response.Duplicate && !unsure
		}
		unsure = unsure || rpcerr.MayHaveHappened(err)
		return err
	})
	return duplicate, err
}

// AppendLaterOp returns the operation of AppendLater. It can be part of any commit.
func AppendLaterOp(stream string, e event.Event, at time.Time) Op {
	m, err := laterMessage(stream, e, at)
	if err != nil {
		return Op{err: err}
	}
	return keyOp(ops.AppendLater, m)
}

func laterMessage(stream string, e event.Event, at time.Time) (*edriv1.AppendLater, error) {
	hasChosenID := e.ID != ""
	e, err := runwire.WithID(e)
	if err != nil {
		return nil, err
	}
	b, err := event.AppendValid(nil, &e)
	if err != nil {
		return nil, err
	}
	m := &edriv1.AppendLater{Stream: stream, Event: new(edriv1.CloudEvent), At: nanoseconds(at), IdPerTime: hasChosenID}
	if err := proto.Unmarshal(b, m.Event); err != nil {
		return nil, event.Errorf(event.CodeInternal, "encode event: %v", err)
	}
	return m, nil
}

// CancelLater cancels the delayed events with a source and id. It is no error if no such event is waiting, because it
// may have been appended already.
func (c *Client) CancelLater(ctx context.Context, source, id string) error {
	request := &edriv1.CancelLater{Source: source, Id: id, MissingOk: true}
	_, err := nodes.Invoke(ctx, c.cluster.Once, schedulesCancelLater, request)
	return err
}

const delayedList nodes.Unary[edriv1.ListLaterRequest, edriv1.ListLaterResponse] = rpcnames.DelayedListProcedure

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
			page, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, q.Consistency, &request.Consistency), delayedList, request)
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
