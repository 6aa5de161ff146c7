package consensus

import (
	"context"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

// flushPoll is how often a bulk write looks whether the disk has caught up.
const flushPoll = 10 * time.Millisecond

// ProposeBulk is like Propose, for an operation that carries much of a user's data. Full disks refuse it.
//
// Bulk data must not delay other commits. So package pacing limits these operations, and the node proposes none while more
// than half of maxUnflushedBytes wait for its disk.
func (w *writes) ProposeBulk(ctx context.Context, op uint32, body []byte) error {
	done, err := w.bulk.Begin(ctx, len(body))
	if err != nil {
		return event.Errorf(event.CodeUnavailable, "the request ended while it waited for other uploads")
	}
	defer done()
	for w.env.Core.Load().DirtyBytes() > maxUnflushedBytes/2 {
		if timing.Sleep(ctx, flushPoll) != nil {
			return event.Errorf(event.CodeOverloaded, "the request ended while it waited for the disk")
		}
	}
	return w.executeAs(ctx, false, func(waiter uint64) []byte { return core.InternalCommit(op, body, waiter) })
}

// stamps implements pacing.Stamps.
func (w *writes) stamps() (latest, small int64) {
	state := w.env.Core.Load()
	return state.Meta().Stamp, state.SmallCommitStamp()
}
