package engine

import (
	"bytes"
	"slices"
	"sync"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// expiredRuns has the outcomes of the runs that retention has deleted. It is empty except in clusters for tests.
type expiredRuns struct {
	mu   sync.Mutex
	byID map[string][]expiredRun
}

type expiredRun struct {
	run     run.Run
	outcome Outcome
	next    uint64 // the number of the run's successor, or 0
}

// RememberOutcomes makes Await return the outcome of a run even after retention has deleted the run. It is for tests,
// in which months pass at once: the outcomes stay in memory without a limit. Call it before the node is opened.
func (e *Engine) RememberOutcomes() {
	e.expired.byID = map[string][]expiredRun{}
	e.applier.Expired = e.expired.add
}

// Remembers reports whether Await knows the outcome of a deleted run with the id. See RememberOutcomes.
func (e *Engine) Remembers(id string) bool {
	_, ok := e.expired.find(id, 0)
	return ok
}

// Remembered returns the runs that retention has deleted, in no order. See RememberOutcomes.
func (e *Engine) Remembered() (all []run.Run) {
	e.expired.mu.Lock()
	defer e.expired.mu.Unlock()
	for _, runs := range e.expired.byID {
		for _, r := range runs {
			all = append(all, r.run)
		}
	}
	return all
}

// add is called during apply, so that no reader finds the run deleted before its outcome is here.
func (x *expiredRuns) add(r *rows.Run, o rows.Outcome) {
	x.mu.Lock()
	defer x.mu.Unlock()
	outcome := Outcome{Number: r.Number, Status: rows.Statuses[r.Status], Result: bytes.Clone(o.Result), Failure: bytes.Clone(o.Failure)}
	own := *r
	own.History = slices.Clone(r.History)
	x.byID[string(r.ID)] = append(x.byID[string(r.ID)], expiredRun{stateOf(&own), outcome, r.Next})
}

// find returns a run by its id and number. The number 0 means the id's latest run.
func (x *expiredRuns) find(id string, number uint64) (expiredRun, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	var found expiredRun
	for _, r := range slices.Backward(x.byID[id]) {
		if r.outcome.Number == number {
			return r, true
		}
		if number == 0 && r.outcome.Number > found.outcome.Number {
			found = r
		}
	}
	return found, found.outcome.Number != 0
}
