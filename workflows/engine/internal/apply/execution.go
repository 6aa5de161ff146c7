package apply

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/calls"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// within calls f with the current execution, which caches the runs that one operation changes. If no execution is in
// progress, within creates one, and writes its changes after f has returned.
func (m *Machine) within(tx *core.Tx, f func(*execution) error) error {
	if m.current != nil {
		return f(m.current)
	}
	m.current = m.beginExecution(tx)
	defer func() { m.current = nil }()
	if err := f(m.current); err != nil {
		return err
	}
	x := m.current
	if err := x.permits.GrantPermits(); err != nil {
		return err
	}
	x.put()
	m.current = nil // RunEnded, below, may call within again.
	defer func() { m.spare = x }()
	for _, chain := range x.ended {
		for _, e := range m.enders {
			if err := e.RunEnded(tx.In(e.Name()), chain); err != nil {
				// Do not wrap with %w: an *event.Error would only fail the operation, but the node must stop.
				return fmt.Errorf("tell %s of the end of run %d: %v", e.Name(), chain, err)
			}
		}
	}
	return nil
}

// execution caches the runs that the state machine uses while it handles one operation, timer or appended event. It
// loads each run once, and writes the changed runs at its end.
//
// Code that needs only the transaction and one given run is written as a plain function, not as a method.
type execution struct {
	m    *Machine
	tx   *core.Tx
	runs []*rows.Run // the loaded runs, in the order of loading
	// ended lists the chains that have ended in this execution, each by the number of its first run. A chain is a run
	// together with the runs that replace it, for example by continue-as-new.
	ended []uint64
	trace runop.Trace // the trace context that the worker has sent with this operation

	timers  runtimers.Timers
	permits queues.Permits
	waits   waits.Matcher
	calls   calls.Table
	// endedRequests has the requests whose attempts have ended in this commit; see request_failing.go.
	endedRequests []uint64
}

// beginExecution returns an empty execution, if possible in the memory of the last one.
func (m *Machine) beginExecution(tx *core.Tx) *execution {
	x := m.spare
	m.spare = nil
	if x == nil {
		x = &execution{}
	}
	*x = execution{m: m, tx: tx, runs: x.runs, ended: x.ended[:0]}
	x.timers = runtimers.New(tx, m.timers, m)
	x.permits = queues.New(tx, &x.timers, x, &m.woken)
	x.waits = waits.NewMatcher(tx, &x.timers, x)
	x.calls = calls.New(tx, m.requests)
	return x
}

// Run returns the run with a number, or nil if it does not exist.
func (x *execution) Run(number uint64) (*rows.Run, error) {
	for _, r := range x.runs {
		if r.Number == number {
			return r, nil
		}
	}
	row, err := x.tx.Get(rows.NumberKey(rows.KindRun, number))
	if row == nil || err != nil {
		return nil, err
	}
	r, err := rows.ParseRun(number, bytes.Clone(row))
	if err == nil && r.Uncounted {
		err = countUpdates(x.tx, r)
	}
	if err != nil {
		return nil, err
	}
	x.runs = append(x.runs, r)
	return r, nil
}

// find returns the run that an operation names. If t has no number, this is the latest run with the id.
func (x *execution) find(t rows.Target) (*rows.Run, error) {
	if t.Follow {
		return rows.LastSuccessor(t, x.find)
	}
	number := t.Number
	if number == 0 {
		var err error
		if number, err = rows.LatestRun(x.tx, t.ID); err != nil {
			return nil, err
		}
	}
	r, err := x.Run(number)
	if err != nil {
		return nil, err
	}
	if r == nil || string(r.ID) != string(t.ID) {
		return nil, rows.NoRun(t)
	}
	return r, nil
}

// running is like find, but returns an error if the run has ended.
func (x *execution) running(t rows.Target) (*rows.Run, error) {
	r, err := x.find(t)
	if err == nil && r.Status == rows.StatusContinued && x.tx.Feature() >= feature.RunLineage {
		return r, event.Errorf(event.CodeRunEnded, "run %s has ended: %s; give only the id to reach the latest run", r.Name(), r.Status)
	}
	if err == nil && r.Status != rows.StatusRunning {
		err = event.Errorf(event.CodeRunEnded, "run %s has ended: %s", r.Name(), r.Status)
	}
	return r, err
}

// put writes the changed runs, and updates the rows that list which runs need a worker.
func (x *execution) put() {
	var space [512]byte // large enough for a typical row
	for _, r := range x.runs {
		if !r.Dirty {
			continue
		}
		r.Set(rows.FlagReady, r.Status == rows.StatusRunning && !r.Is(rows.FlagDelayed) && (r.Is(rows.FlagBusy) || r.Unread()))
		if r.Is(rows.FlagReady) != (r.Was&rows.FlagReady != 0) {
			if r.Is(rows.FlagReady) {
				rows.PutReady(x.tx, r)
			} else {
				x.tx.Delete(rows.NumberKey(rows.KindReady, r.Number))
			}
		}
		x.tx.Put(rows.NumberKey(rows.KindRun, r.Number), r.Append(space[:0]))
		n := note.OfRun(r)
		x.tx.Note(n)
	}
	clear(x.runs)
	x.runs = x.runs[:0]
}
