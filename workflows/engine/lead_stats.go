package engine

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// maxCounted is up to how many runs are counted one by one.
const maxCounted = 100_000

// Stats is how runs are.
type Stats struct {
	Running uint64 // counted up to 100,000
	Ended   uint64 // that are known
	// Advances that this node has executed since it runs, repeats included.
	Advances uint64
	// Workers is how many sessions there are, and Ready how many runs need a worker and
	// have none; 0 where the node does not lead.
	Workers, Ready int
	// Failures are attempts at steps that have failed, counted as Advances are.
	Failures uint64
	// PausedByFailure and PausedByRequest are runs that are paused, FailingSteps steps whose last
	// attempt has failed and that are tried again; 0 where the node does not lead.
	PausedByFailure, PausedByRequest, FailingSteps int
	// Unresolved are the runs that have failed, timed out or left unfinished work, and that nobody has dealt with; 0 where the node does not lead.
	Unresolved int
	// Forgotten are the unresolved runs that retention has deleted, and that nobody has dismissed.
	Forgotten uint64
}

// Stats returns how runs are. It costs a walk over the runs that are under way.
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
		if g.state.Ended() {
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
