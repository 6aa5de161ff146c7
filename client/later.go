package client

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/spans"
	runwire "github.com/edri-io/edri/workflows/wire"
)

const (
	schedulesAppendLater unary[edriv1.AppendLater, edriv1.AppendsLater]        = edriv1connect.SchedulesAppendLaterProcedure
	schedulesCancelLater unary[edriv1.CancelLater, edriv1.CancelLaterResponse] = edriv1connect.SchedulesCancelLaterProcedure
)

// AppendLater makes the cluster append an event to a stream at the given time, or at once if that time has passed. The
// stream's revision is not checked. The boolean result is true if the same event was already scheduled. An event
// without an ID gets a new one, so a second call adds a second event.
//
// With the defaults of 0.7, each due time makes another event: an event with an ID is appended as ID@TIME.
func (c *Client) AppendLater(ctx context.Context, stream string, e event.Event, at time.Time) (duplicate bool, err error) {
	if spans.On() {
		end := startSending(ctx, "send", spans.Producer, &e)
		defer func() { end(err) }()
	}
	request, err := laterMessage(stream, e, at)
	if err != nil {
		return false, err
	}
	request.IdPerTime = e.ID != "" && c.defaults(ctx) >= defaults.V07
	unsure := false
	err = c.repeat(ctx, func(ctx context.Context, n *server) error {
		response, err := schedulesAppendLater.call(ctx, n, request)
		if err == nil {
			duplicate = response.Duplicate && !unsure
		}
		unsure = unsure || mayHaveHappened(err)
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
	if e.ID != "" {
		return keyOp(ops.AppendLater, m).as(opNamedLater)
	}
	return keyOp(ops.AppendLater, m)
}

func laterMessage(stream string, e event.Event, at time.Time) (*edriv1.AppendLater, error) {
	e, err := runwire.WithID(e)
	if err != nil {
		return nil, err
	}
	b, err := event.AppendValid(nil, &e)
	if err != nil {
		return nil, err
	}
	m := &edriv1.AppendLater{Stream: stream, Event: new(edriv1.CloudEvent), At: at.UnixNano()}
	if err := proto.Unmarshal(b, m.Event); err != nil {
		return nil, event.Errorf(event.CodeInternal, "encode event: %v", err)
	}
	return m, nil
}

// CancelLater cancels the delayed events with a source and id. If no such event is waiting, it may have been appended
// already. That is no error with the defaults of 0.7, and otherwise not_found.
func (c *Client) CancelLater(ctx context.Context, source, id string) error {
	request := &edriv1.CancelLater{Source: source, Id: id, MissingOk: c.defaults(ctx) >= defaults.V07}
	_, err := invoke(ctx, c.once, schedulesCancelLater, request)
	return err
}
