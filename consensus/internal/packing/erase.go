package packing

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// erase removes deleted data from this node's files, as the latest erasure requires. It does nothing if that erasure is
// already done. If a step has to wait, the next call continues. Each step is idempotent, so a restarted node simply
// repeats them all.
func (p *Packing) erase(ctx context.Context) error {
	state := p.Core.Load()
	erasure, err := p.eraseLog(ctx, state)
	if err != nil {
		p.Fail(err)
		return err
	}
	if erasure <= state.Erased() || state.Durable().Mark.Segment < erasure {
		return nil
	}
	// awaitCopies appears twice on purpose. A backup or a snapshot transfer may delay the erasure. The first
	// awaitCopies keeps the slow search in eraseRows from being repeated during that delay.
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

func (p *Packing) eraseJournal(ctx context.Context, state *core.State, erasure event.Position) (bool, error) {
	journal := state.Journal()
	if done := erasure <= journal.Erased(); done || !p.hasRoom() {
		return done, nil
	}
	err := journal.Erase(ctx, erasure, p.Pace(state, packRateOf(state)))
	if errors.Is(err, log.ErrBusy) {
		return false, nil
	}
	return true, err
}

// eraseRows proposes commits that remove deleted data from the state's rows. It is done when the state on disk has no
// such data.
func (p *Packing) eraseRows(ctx context.Context, state *core.State, erasure event.Position) (bool, error) {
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
			p.Logger.Debug("deleted data was not removed from rows", "error", err)
			break // the next call finds the remaining rows again
		}
	}
	if len(leftovers) > 0 {
		return false, nil
	}
	if err := p.files.Flush(); err != nil {
		p.Fail(err)
		return false, err
	}
	return true, nil
}

// An interrupted snapshot transfer leaves downloaded segments on disk, so that it can resume. erasedStagedTTL is how
// long they may stay while an erasure is in progress. At other times, the longer snapshot.StagedTTL applies.
const erasedStagedTTL = time.Minute

// awaitCopies reports whether all extra copies of the state and the journal are gone from the data directory. Backups,
// snapshot transfers and replaced states leave such copies. Copies made after eraseRows have no erased data.
func (p *Packing) awaitCopies(context.Context, *core.State, event.Position) (bool, error) {
	if err := p.files.Staged.Expire(time.Now(), erasedStagedTTL); err != nil {
		return false, err
	}
	copies, err := p.Data.HasCopies()
	return !copies, err
}

func (p *Packing) wipeState(ctx context.Context, state *core.State, _ event.Position) (bool, error) {
	return true, state.Store().Wipe(ctx, p.Pace(state, func() int64 { return packRate }))
}
