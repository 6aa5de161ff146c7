package packing

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/disk"
	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/store"
)

const (
	// packRate limits compression to this many bytes of records per second. busyPackRate applies instead while new
	// events arrive, because clients then need the CPU and the disk.
	packRate     = 16 << 20
	busyPackRate = 1 << 20
	maxPackRate  = 256 << 20
	packInterval = time.Second
	// packPause is the wait after a failed attempt to rewrite a journal file.
	packPause = time.Minute
)

// Packing is the part of a node that rewrites the journal's completed files (sealed segments). It compresses each
// segment soon after it is completed, and otherwise works on older uncompressed segments. It also removes erased events
// (erase.go), and writes a Bloom filter for each segment so that reads can skip it.
type Packing struct {
	shared.Env
	room   func(self raft.ServerID) disk.Space
	files  *files.Files
	writes Writes

	// AllFollow reports whether all members can do without the entries before an index. Set it before Run.
	AllFollow func(members []raft.ServerID, index uint64) bool

	archived bool // the node has an archive
	pending  logErasure
}

// Writes lets an erasure submit its commits.
type Writes struct {
	Propose func(ctx context.Context, op uint32, body []byte) error
	Execute func(ctx context.Context, build func(waiter uint64) []byte) error
}

// New returns a Packing. room measures the disk, and archived says whether the node has an archive.
func New(s shared.Env, room func(self raft.ServerID) disk.Space, f *files.Files, writes Writes, archived bool) *Packing {
	return &Packing{Env: s, room: room, files: f, writes: writes, archived: archived}
}

// Run erases, summarizes and compresses segments until the node stops.
func (p *Packing) Run() {
	defer p.Tasks.Done()
	timer := time.NewTimer(packInterval)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-p.Closing:
			return
		}
		pause := packInterval
		err := p.erase(p.Lifetime)
		for more := true; more && err == nil; {
			if more, err = p.summarizeOne(p.Lifetime); !more && err == nil {
				more, err = p.packOne(p.Lifetime)
			}
		}
		if err != nil {
			pause = packPause
		}
		timer.Reset(pause)
	}
}

// summarizeOne writes the summary of one journal segment: a Bloom filter that lets reads skip the segment. summarizeOne
// then pauses for as long as that took, to limit the load if many segments lack a summary.
func (p *Packing) summarizeOne(ctx context.Context) (more bool, err error) {
	state, began := p.Core.Load(), time.Now()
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

// packOne compresses one segment, or frees the space of its deleted events. Corruption or a disk failure stops the
// node. Other errors are harmless, and the call may be retried.
func (p *Packing) packOne(ctx context.Context) (more bool, err error) {
	state := p.Core.Load()
	// Wait until the floor is on disk. Until then the data's old release may be started again, and it may be unable to
	// read compressed segments.
	durable := state.Durable()
	if durable.Feature < feature.Floor || !p.hasRoom() {
		return false, nil
	}
	pace := p.Pace(state, packRateOf(state))
	if segment, ok := p.awaitedByArchive(state); ok {
		last := func() event.Position { return state.Meta().Mark.Last }
		more, err = state.Journal().PackAfter(ctx, durable.Mark, segment.First-1, keepUp(segment, last, pace))
	}
	// Reclaim comes first, because a steady load may leave Pack no rest. It compresses its segment too.
	if !more && err == nil {
		more, err = state.Journal().Reclaim(ctx, durable.Mark, pace)
	}
	if !more && err == nil {
		more, err = state.Journal().Pack(ctx, durable.Mark, pace)
	}
	return more && err == nil, p.written(ctx, state, err)
}

// written handles an error from rewriting a file. Corruption or a disk failure stops the node, but a full disk does
// not.
func (p *Packing) written(ctx context.Context, state *core.State, err error) error {
	switch {
	case err == nil, ctx.Err() != nil, p.Core.Load() != state:
		return nil
	case errors.Is(err, store.ErrCorrupt), files.IsLocalDiskFailure(err) && !errors.Is(err, syscall.ENOSPC):
		p.Fail(err)
	default:
		p.Logger.Warn("a file was not written anew", "error", err)
	}
	return err
}

// hasRoom reports whether the disk can hold a second copy of a segment and still keep its reserve of free space.
func (p *Packing) hasRoom() bool {
	d := p.room(p.ServerID)
	return d.Total == 0 || d.Free >= d.Reserve+core.DefaultSegmentBytes
}

// packRateOf returns a function that gives the current rate limit: busyPackRate if events have arrived since its last
// call, and otherwise packRate. The limit doubles with each further segment that waits for the removal of deleted
// events, up to maxPackRate. Otherwise a cluster could delete faster than it frees space.
func packRateOf(state *core.State) func() int64 {
	last := state.Meta().Mark.Last
	return func() int64 {
		now := state.Meta().Mark.Last
		busy := now != last
		last = now
		return rateFor(busy, state.Journal().Backlog())
	}
}

func rateFor(busy bool, backlog int) int64 {
	rate := int64(packRate)
	if busy {
		rate = busyPackRate
	}
	for ; backlog > 1 && rate < maxPackRate; backlog-- {
		rate *= 2
	}
	return rate
}
