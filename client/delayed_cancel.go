package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// TryCancelLater is like CancelLater, but also reports whether an event was waiting. If none was, the event may have
// been appended already.
func (c *Client) TryCancelLater(ctx context.Context, source, id string) (canceled bool, err error) {
	_, err = nodes.Invoke(ctx, c.cluster.Once, schedulesCancelLater, &edriv1.CancelLater{Source: source, Id: id})
	if event.CodeOf(err) == event.CodeNotFound {
		return false, nil
	}
	return err == nil, err
}

// CancelWaitingOp returns the operation that cancels the delayed events with a source and id. It fails with not_found
// if no such event is waiting.
func CancelWaitingOp(source, id string) Op {
	return keyOp(ops.CancelLater, &edriv1.CancelLater{Source: source, Id: id})
}
