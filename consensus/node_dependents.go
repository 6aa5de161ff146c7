package consensus

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// purgeDependents purges the events that depend on a stream's events before the given revision. Call it before purging
// the stream, because the dependent events are found through the stream's events.
func (n *Node) purgeDependents(ctx context.Context, stream string, before event.Revision) error {
	v := n.View()
	through, err := v.PurgeReach(stream, before)
	if err != nil || through == 0 {
		v.Close()
		return err
	}
	list, err := v.Dependents(stream, through)
	v.Close()
	if err != nil {
		return err
	}
	for _, o := range list {
		if err := n.writes.execute(ctx, func(waiter uint64) []byte { return core.InternalCommit(o.Op, o.Body, waiter) }); err != nil {
			return err
		}
	}
	return nil
}
