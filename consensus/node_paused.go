package consensus

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// A restored cluster is paused until Resume is called: the leader does not run Config.Leading, and retention deletes
// nothing. Work that becomes due meanwhile runs late, as after an outage.

var errPaused = event.Errorf(event.CodeUnavailable, "the cluster is paused after a restore; run 'edri cluster resume'")

// Paused returns an error if the cluster is paused after a restore, and otherwise nil.
func (n *Node) Paused() error {
	if n.env.Core.Load().Paused() {
		return errPaused
	}
	return nil
}

// Resume ends the pause that a restore began. It is safe to repeat.
func (n *Node) Resume(ctx context.Context) error {
	if err := n.reads.Await(ctx, true, 0); err != nil || n.Paused() == nil {
		return err
	}
	return n.writes.execute(ctx, func(waiter uint64) []byte { return core.SettingCommit(core.SettingPaused, 0, waiter) })
}
