package consensus

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

const (
	scrubRate     = 4 << 20 // bytes a second
	scrubInterval = 24 * time.Hour
	// scrubDelay postpones the first background check for corruption, so that a node can catch up after its start.
	scrubDelay = time.Minute
	// The background check for corruption must finish reading the state file within scrubStateWithin, even if it has to
	// exceed its rate limit. The file's freed pages cannot be reused while the check reads it.
	scrubStateWithin = 10 * time.Second
)

// scrub counts the work of the scrubber, which reads stored data in the background. The scrubber finds corruption in
// rarely read data while other nodes still have an intact copy. A round reads every completed journal segment and the
// state file. It skips the last segment and the Raft log, which are read constantly or checked at each start.
type scrub struct {
	bytes    atomic.Uint64 // bytes read in all rounds
	rounds   atomic.Uint64 // completed rounds
	damage   atomic.Uint64 // files that were damaged
	complete atomic.Int64  // when the last complete round ended, ns since 1970
}

// Scrub has the counters of the background check for corruption, since the node started.
type Scrub struct {
	Bytes    uint64    // bytes read
	Rounds   uint64    // completed passes over the node's data
	Damaged  uint64    // files found damaged
	Complete time.Time // when the last complete pass ended; zero if there was none
}

func (s *scrub) status() Scrub {
	out := Scrub{Bytes: s.bytes.Load(), Rounds: s.rounds.Load(), Damaged: s.damage.Load()}
	if at := s.complete.Load(); at != 0 {
		out.Complete = time.Unix(0, at)
	}
	return out
}

// scrubLoop checks the node's files for corruption once every Config.ScrubInterval. If a check takes longer, the next
// check begins right after it.
func (rp *repair) scrubLoop() {
	defer rp.env.Tasks.Done()
	state := rp.env.Core.Load()
	if err := rp.handleScrubError(state, state.Journal().CheckRest(rp.env.Lifetime)); err != nil && rp.env.Lifetime.Err() == nil {
		rp.env.Logger.Warn("old segments were not checked", "error", err)
	}
	timer := time.NewTimer(min(scrubDelay, rp.scrubInterval))
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-rp.env.Closing:
			return
		}
		began := time.Now()
		err := rp.scrubRound(rp.env.Lifetime)
		if rp.env.Lifetime.Err() == nil {
			rp.scrubbed(began, err)
		}
		timer.Reset(max(0, rp.scrubInterval-time.Since(began)))
	}
}

// scrubbed logs the result of one check of all files for corruption, and counts the check if it was complete.
func (rp *repair) scrubbed(began time.Time, err error) {
	if err != nil {
		rp.env.Logger.Warn("scrub did not read all", "error", err)
		return
	}
	rp.scrub.rounds.Add(1)
	rp.scrub.complete.Store(time.Now().UnixNano())
	rp.env.Logger.Info("scrub has read all", "took", time.Since(began), "bytes_total", rp.scrub.bytes.Load())
}

// scrubRound checks all completed journal segments and the state file for corruption. Corruption stops the node at
// once. The returned error names the files that could not be read.
func (rp *repair) scrubRound(ctx context.Context) error {
	state := rp.env.Core.Load()
	var errs []error
	for _, s := range state.Journal().Segments() {
		if s.Sealed && ctx.Err() == nil {
			pace := rp.scrubPace(state, rp.scrubRate)
			errs = append(errs, rp.handleScrubError(state, state.Journal().Scrub(ctx, s.First, pace)))
		}
	}
	return errors.Join(append(errs, rp.handleScrubError(state, rp.scrubState(ctx, state)))...)
}

func (rp *repair) scrubState(ctx context.Context, state *core.State) error {
	pin, err := state.Store().Pin()
	if err != nil {
		return fmt.Errorf("pin state: %w", err)
	}
	rate := max(rp.scrubRate, pin.Size()/int64(scrubStateWithin/time.Second))
	pin.Close()
	return state.Store().Scrub(ctx, rp.scrubPace(state, rate))
}

// scrubPace returns a rate limiter for reading a state's files, which also counts the bytes read.
func (rp *repair) scrubPace(state *core.State, rate int64) store.Pace {
	p := rp.env.Pace(state, func() int64 { return rate })
	return func(ctx context.Context, bytes int) error {
		rp.scrub.bytes.Add(uint64(bytes))
		return p(ctx, bytes)
	}
}

// handleScrubError handles the result of checking one file. It stops the node if the file is corrupt.
func (rp *repair) handleScrubError(state *core.State, err error) error {
	switch {
	case err == nil, event.CodeOf(err) == event.CodeNotFound:
		return nil // the file is intact, or retention has deleted it
	case rp.env.Core.Load() != state:
		return fmt.Errorf("the state was replaced: %w", err)
	case errors.Is(err, store.ErrCorrupt):
		rp.scrub.damage.Add(1)
		rp.env.Fail(fmt.Errorf("scrub: %w", err))
	}
	return err
}
