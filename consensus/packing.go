package consensus

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/store"
)

const (
	// packRate and busyPackRate are how many bytes of records are packed in a second: the
	// second while events come, when clients need the processors and the disk.
	packRate     = 16 << 20
	busyPackRate = 1 << 20
	packInterval = time.Second
	// packPause is the time until the next try after one that failed.
	packPause = time.Minute
)

// packing is the part of a node that writes sealed segments of the journal anew: compressed, each
// soon after it was sealed, and in between those from before this was done; and without the events
// that an erasure ends (packing_erase.go). It also writes their summaries.
type packing struct {
	shared
	room   func(self raft.ServerID) diskSpace
	files  *files
	writes *writes

	archived bool // the node has an archive
}

func (p *packing) run() {
	defer p.tasks.Done()
	timer := time.NewTimer(packInterval)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-p.closing:
			return
		}
		pause := packInterval
		err := p.erase(p.lifetime)
		for more := true; more && err == nil; {
			if more, err = p.summarizeOne(p.lifetime); !more && err == nil {
				more, err = p.packOne(p.lifetime)
			}
		}
		if err != nil {
			pause = packPause
		}
		timer.Reset(pause)
	}
}

// summarizeOne writes the summary of one segment. Then it rests as long as that took, since a long
// history may have none yet.
func (p *packing) summarizeOne(ctx context.Context) (more bool, err error) {
	state, began := p.core.Load(), time.Now()
	if more, err = state.Journal().Summarize(); !more {
		return false, p.written(ctx, state, err)
	}
	select {
	case <-time.After(time.Since(began)):
		return true, nil
	case <-ctx.Done():
		return false, nil
	}
}

// packOne packs one segment, or gives the space of its ended events back. It deals with damage and a failed disk at once; other errors do no
// harm, and it may be tried again.
func (p *packing) packOne(ctx context.Context) (more bool, err error) {
	state := p.core.Load()
	durable := state.Durable() // an older binary, too, must find on disk why it cannot go on
	if durable.Feature < feature.PackedSegments || !p.hasRoom() {
		return false, nil
	}
	pace := p.pace(state, packRateOf(state))
	if segment, ok := p.awaitedByArchive(state); ok {
		last := func() event.Position { return state.Meta().Mark.Last }
		more, err = state.Journal().PackAfter(ctx, durable.Mark, segment.First-1, keepUp(segment, last, pace))
	} else {
		more, err = state.Journal().Pack(ctx, durable.Mark, pace)
	}
	if !more && err == nil {
		more, err = state.Journal().Reclaim(ctx, durable.Mark, pace)
	}
	return more && err == nil, p.written(ctx, state, err)
}

// written deals with the error of a file that was to be written anew.
func (p *packing) written(ctx context.Context, state *core.State, err error) error {
	switch {
	case err == nil, ctx.Err() != nil, p.core.Load() != state:
		return nil
	case errors.Is(err, store.ErrCorrupt), isOwnFailure(err) && !errors.Is(err, syscall.ENOSPC):
		p.fail(err)
	default:
		p.logger.Warn("a file was not written anew", "error", err)
	}
	return err
}

// hasRoom reports whether the disk's reserve stays while a segment is there twice.
func (p *packing) hasRoom() bool {
	d := p.room(p.serverID)
	return d.total == 0 || d.free >= d.reserve+core.DefaultSegmentBytes
}

// packRateOf returns a function that knows whether events came since its last call.
func packRateOf(state *core.State) func() int64 {
	last := state.Meta().Mark.Last
	return func() int64 {
		now := state.Meta().Mark.Last
		if now == last {
			return packRate
		}
		last = now
		return busyPackRate
	}
}
