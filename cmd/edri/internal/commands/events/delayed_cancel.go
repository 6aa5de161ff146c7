package events

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// cancelsPerCommit is the number of ids that one commit cancels.
const cancelsPerCommit = 500

// waitingID is an id of delayed events. One operation cancels all events with the id.
type waitingID struct {
	source, id, stream string
	events             int
}

// canceler cancels delayed events, and counts them.
type canceler struct {
	commit   func(context.Context, ...client.Op) (client.Result, error)
	warn     func(messages ...string)
	canceled int
}

func cancelDelayed(ctx context.Context, a *app.App, q client.DelayedQuery) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	k := &canceler{commit: c.Commit, warn: a.WarnOperator}
	if err := k.cancelAll(ctx, c.DelayedEvents(ctx, q)); err != nil {
		return fmt.Errorf("%s canceled: %w", plural.Count(k.canceled, "delayed event"), err)
	}
	return writeCanceledDelayed(a, k.canceled)
}

func (k *canceler) cancelAll(ctx context.Context, events iter.Seq2[client.DelayedEvent, error]) error {
	var ids []waitingID
	for d, err := range events {
		if err != nil {
			return err
		}
		if last := len(ids) - 1; last >= 0 && ids[last].source == d.Event.Source && ids[last].id == d.Event.ID {
			ids[last].events++ // the events with one id are listed in a row
			continue
		}
		if len(ids) == cancelsPerCommit {
			if err := k.cancel(ctx, ids); err != nil {
				return err
			}
			ids = nil
		}
		ids = append(ids, waitingID{source: d.Event.Source, id: d.Event.ID, stream: d.Stream, events: 1})
	}
	return k.cancel(ctx, ids)
}

// cancel cancels ids in one commit. If the cluster refuses the commit, cancel tries each half, and so finds the
// events that have become due since they were listed.
func (k *canceler) cancel(ctx context.Context, ids []waitingID) error {
	if len(ids) == 0 {
		return nil
	}
	ops, events := make([]client.Op, len(ids)), 0
	for i, w := range ids {
		ops[i] = client.CancelWaitingOp(w.source, w.id)
		events += w.events
	}
	_, err := k.commit(ctx, ops...)
	switch code := event.CodeOf(err); {
	case err == nil:
		k.canceled += events
	case len(ids) == 1 && code == event.CodeNotFound:
		k.warn(fmt.Sprintf("event %s no longer waits; it may be in stream %s now", ids[0].id, ids[0].stream))
	case len(ids) > 1 && slices.Contains([]event.Code{event.CodeCheckFailed, event.CodeTooLarge, event.CodeDenied}, code):
		if err := k.cancel(ctx, ids[:len(ids)/2]); err != nil {
			return err
		}
		return k.cancel(ctx, ids[len(ids)/2:])
	default:
		return err
	}
	return nil
}
