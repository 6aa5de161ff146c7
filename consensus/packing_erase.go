package consensus

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// erase carries out the last erasure in this node's files, unless that was done. If a step has to
// wait, the next call goes on. Each step may be repeated, so a node that starts does all again.
func (p *packing) erase(ctx context.Context) error {
	state := p.core.Load()
	erasure, err := p.eraseLog(state)
	if err != nil {
		p.fail(err)
		return err
	}
	if erasure <= state.Erased() || state.Durable().Mark.Segment < erasure {
		return nil
	}
	// Copies come before the rows too, since these take long to search.
	for _, step := range []erasureStep{p.eraseJournal, p.awaitCopies, p.eraseRows, p.awaitCopies, p.wipeState} {
		if done, err := step(ctx, state, erasure); !done || err != nil {
			return p.written(ctx, state, err)
		}
	}
	state.SetErased(erasure)
	return nil
}

// erasureStep does a part of an erasure, and reports whether that part is done.
type erasureStep func(ctx context.Context, state *core.State, erasure event.Position) (done bool, err error)

func (p *packing) eraseJournal(ctx context.Context, state *core.State, erasure event.Position) (bool, error) {
	journal := state.Journal()
	if done := erasure <= journal.Erased(); done || !p.hasRoom() {
		return done, nil
	}
	err := journal.Erase(ctx, erasure, p.pace(state, packRateOf(state)))
	if errors.Is(err, log.ErrBusy) {
		return false, nil
	}
	return true, err
}

// eraseRows has deleted data removed from the rows of the state. It is done when the state on disk has none.
func (p *packing) eraseRows(ctx context.Context, state *core.State, erasure event.Position) (bool, error) {
	v := state.View()
	leftovers, err := v.Leftovers(erasure)
	v.Close()
	if err != nil {
		return false, err
	}
	for _, l := range leftovers {
		if l.Op == 0 {
			continue
		}
		if err := p.writes.Propose(ctx, l.Op, l.Body); err != nil {
			p.logger.Debug("deleted data was not removed from rows", "error", err)
			break // the next call finds them again
		}
	}
	if len(leftovers) > 0 {
		return false, nil
	}
	if err := p.files.flush(); err != nil {
		p.fail(err)
		return false, err
	}
	return true, nil
}

// erasedStagedTTL is how long an erasure leaves fetched segments to a transfer that may go on.
const erasedStagedTTL = time.Minute

// awaitCopies is done when the data directory has no copy of state or journal: of a backup, of a snapshot
// on its way, or a generation that was replaced. Copies that begin after eraseRows have no erased data.
func (p *packing) awaitCopies(context.Context, *core.State, event.Position) (bool, error) {
	if err := p.files.staged.expire(time.Now(), erasedStagedTTL); err != nil {
		return false, err
	}
	copies, err := p.gens.hasCopies()
	return !copies, err
}

func (p *packing) wipeState(ctx context.Context, state *core.State, _ event.Position) (bool, error) {
	return true, state.Store().Wipe(ctx, p.pace(state, func() int64 { return packRate }))
}

const (
	// A node that was away for less than eraseLogAfter finds the entries that it lacks in the logs of
	// the others, though an erasure ends them.
	eraseLogAfter = 30 * time.Minute
	// padBytes are written in a second where a quiet cluster would keep old entries for ever.
	padBytes = 512 << 10
	// maxUnarchivedPadding is more than a working archive lacks.
	maxUnarchivedPadding = 16 << 20
)

// eraseLog takes the entries from before the last erasure out of Raft's log, and returns the erasure's
// position. Files of the log are deleted whole, so the last of them is filled up, if clients do not
// do so.
func (p *packing) eraseLog(state *core.State) (event.Position, error) {
	v := state.View()
	defer v.Close()
	erasure, err := v.Erasure()
	r := p.raft.Load()
	if err != nil || r == nil || erasure.Position == 0 || p.files.log.Oldest() > erasure.Index || p.files.logHeld() {
		return erasure.Position, err
	}
	record, err := v.Journal().Get(erasure.Position)
	if err == nil && p.clocks.now()-record.Stamp < int64(eraseLogAfter) {
		return erasure.Position, nil
	}
	if err := p.files.truncate(r, minTrailingLogs); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		p.logger.Warn("raft log was not truncated", "error", err)
	}
	if free := p.files.entries.deletable(); free < erasure.Index || p.files.log.BytesSince(free) > maxUnarchivedPadding {
		return erasure.Position, nil // the log waits for the archive, and padding would only fill it
	}
	size := padBytes
	if file := p.files.cfg.logSegmentBytes; file > 0 {
		size = min(size, file/4)
	}
	p.writes.submitInternal(func(waiter uint64) []byte { return core.PadCommit(size, waiter) }, logRefusal(p.logger, "pad raft log"))
	return erasure.Position, nil
}
