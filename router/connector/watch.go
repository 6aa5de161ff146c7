package connector

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/node/wake"
	"github.com/edri-io/edri/log"
)

// lookPause is a short delay that lets several entries accumulate before the watcher checks again.
const lookPause = time.Millisecond

// watchedNode is a node as the links' watcher sees it.
type watchedNode struct{ Node }

// WaitBeyond implements wake.Node.
func (n watchedNode) WaitBeyond(ctx context.Context, position event.Position) error {
	if err := timing.Sleep(ctx, lookPause); err != nil {
		return err
	}
	return n.Await(ctx, false, position+1)
}

// wait blocks until a selected event may exist after a position, the journal reaches until, or the timeout passes. It
// returns the position up to which there is no selected event.
func (j *journal) wait(ctx context.Context, after, until event.Position, patience time.Duration) (event.Position, error) {
	woken := make(chan struct{})
	s := &wake.Sleeper{Filter: wake.OfPatterns(j.streamPrefix, j.patterns()), Until: until, Wake: func() { close(woken) }}
	s.Wants = func(r *log.Record) bool {
		h, err := event.ScanHeader(r.Event)
		return err != nil || j.chooses(r, &h) // the reader reports the error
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
