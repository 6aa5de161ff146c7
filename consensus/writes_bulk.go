package consensus

import (
	"context"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	// bulkInFlight is how many bulk writes a node proposes at a time. The disks then sync one chunk of a blob while the
	// processors copy the next one. More would gain little, and make other commits wait longer.
	bulkInFlight = 2
	// flushPoll is how often a bulk write looks whether the disk has caught up.
	flushPoll = 10 * time.Millisecond
)

// ProposeBulk is like Propose, for an operation that carries much of a user's data. Full disks refuse it.
//
// Bulk data must not delay other commits. So a node proposes few such operations at a time, and none while more than half of
// maxUnflushedBytes wait for its disk.
func (w *writes) ProposeBulk(ctx context.Context, op uint32, body []byte) error {
	select {
	case w.bulk <- struct{}{}:
		defer func() { <-w.bulk }()
	case <-ctx.Done():
		return event.Errorf(event.CodeUnavailable, "the request ended while it waited for other uploads")
	}
	for w.env.Core.Load().DirtyBytes() > maxUnflushedBytes/2 {
		if timing.Sleep(ctx, flushPoll) != nil {
			return event.Errorf(event.CodeOverloaded, "the request ended while it waited for the disk")
		}
	}
	return w.executeAs(ctx, false, func(waiter uint64) []byte { return core.InternalCommit(op, body, waiter) })
}
