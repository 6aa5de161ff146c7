package engine

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// maxCounted limits how many runs a request counts by scanning rows.
const maxCounted = 100_000

// Stats has statistics about runs and workers.
type Stats struct {
	Running uint64 // runs that have not ended; counting stops at 100,000
	Ended   uint64 // ended runs that retention has not deleted
	// Advances counts the commits of runs' progress that this node has applied since it started, including commits that
	// a worker sent again.
	Advances uint64
	// Workers is the number of worker sessions. Ready is the number of runs that wait for a worker. Both are 0 if
	// this node is not the leader.
	Workers, Ready int
	// Failures counts the failed step attempts that this node has applied since it started.
	Failures uint64
	// PausedByFailure and PausedByRequest count paused runs. FailingSteps counts the steps that are being retried
	// after a failed attempt. All three are 0 if this node is not the leader.
	PausedByFailure, PausedByRequest, FailingSteps int
	// Unresolved counts the runs that have failed, timed out or left unfinished work, and that nobody has dealt
	// with. Interrupted calls alone do not count. It is 0 if this node is not the leader.
	Unresolved int
	// Forgotten counts the failed runs that retention deleted before anybody dealt with them. Dismissing these failures
	// removes them from the count.
	Forgotten uint64
}

// Stats returns statistics about runs and workers. It scans the runs that have not ended.
func (e *Engine) Stats(v *core.View) (Stats, error) {
	s := Stats{Advances: e.applier.Meter.Advances.Load(), Failures: e.applier.Meter.Failures.Load()}
	prefix := rows.IndexPrefix(rows.FieldStatus, rows.StatusRunning.String())
	running := v.Scan(rows.Table, prefix, rows.KeyAfter(prefix), false)
	defer running.Close()
	for s.Running < maxCounted && running.Next() {
		s.Running++
	}
	if err := running.Err(); err != nil {
		return s, err
	}
	ended := v.Scan(rows.Table, []byte{rows.KindEndedCount}, []byte{rows.KindEndedCount + 1}, false)
	defer ended.Close()
	for ended.Next() {
		if len(ended.Value()) != 8 {
			return s, fmt.Errorf("%w: number of ended runs", rows.ErrCorrupt)
		}
		s.Ended += binary.BigEndian.Uint64(ended.Value())
	}
	forgotten, err := failures.ListForgotten(v, func(string) bool { return true })
	if err != nil {
		return s, err
	}
	for _, f := range forgotten {
		s.Forgotten += f.Runs
	}
	d := e.leading.Load()
	if d == nil {
		return s, ended.Err()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	s.Workers = len(d.sessions)
	s.PausedByFailure, s.PausedByRequest, s.FailingSteps = d.troubles.count()
	for _, g := range d.troubles.index.groups {
		if g.state.Ended() && !g.onlyInterrupted {
			s.Unresolved += len(g.runs)
		}
	}
	for _, n := range d.waitingInOverflows() {
		s.Ready += n
	}
	for _, t := range d.tasks {
		if t.holder == nil && t.ready && !t.paused {
			s.Ready++
		}
	}
	return s, ended.Err()
}
