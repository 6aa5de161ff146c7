package connector

import (
	"context"
	"time"

	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/log"
)

// lookPause is a short delay before each check for new events, so that one check covers several commits.
const lookPause = time.Millisecond

// watchedNode adapts a Node for package wake, which wakes a link when there are new events for it.
type watchedNode struct{ Node }

// WaitBeyond implements wake.Node.
func (n watchedNode) WaitBeyond(ctx context.Context, position event.Position) error {
	if err := timing.Sleep(ctx, lookPause); err != nil {
		return err
	}
	return n.Await(ctx, false, position+1)
}

// wait blocks until there may be an event to send after the given position. It also returns when the journal reaches
// the second position (until), or after the timeout. The result is the position up to which there is nothing to send.
func (j *journal) wait(ctx context.Context, after, until event.Position, patience time.Duration) (event.Position, error) {
	woken := make(chan struct{})
	s := &wake.Sleeper{Filter: wake.OfPatterns(j.streamPrefix, j.patterns()), Until: until, Wake: func() { close(woken) }}
	s.Wants = func(r *log.Record) bool {
		h, err := event.ScanHeader(r.Event)
		return err != nil || j.chooses(r, &h) // on an error, wake journal.read, which reports it
	}
	if !j.watcher.Sleep(s, after) {
		return after, nil
	}
	select {
	case <-woken:
	case <-time.After(patience):
	case <-ctx.Done():
	}
	j.watcher.Rouse(s)
	return s.Quiet()
}
