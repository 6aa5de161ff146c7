package consensus

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// From a restore on, until Resume, a cluster does nothing by itself: the leader begins nothing
// of Config.Leading, and retention ends nothing. Work that is due meanwhile is as late as after
// an outage.

var errPaused = event.Errorf(event.CodeUnavailable, "the cluster is paused after a restore; run 'edri cluster resume'")

// Paused returns why this cluster does nothing by itself, nil if it does.
func (n *Node) Paused() error {
	if n.core.Load().Paused() {
		return errPaused
	}
	return nil
}

// Resume ends the pause that a restore began. To repeat it is safe.
func (n *Node) Resume(ctx context.Context) error {
	if err := n.reads.Await(ctx, true, 0); err != nil || n.Paused() == nil {
		return err
	}
	return n.writes.execute(ctx, func(waiter uint64) []byte { return core.SettingCommit(core.SettingPaused, 0, waiter) })
}
