package apply

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/calls"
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
	x.runs.put()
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

// execution is the state of one operation, timer or appended event. Its own methods start, advance and end runs, which
// can cause each other. Work that causes none of this has a type with only the parts that it needs: runCache, pauser,
// forgetter, carrier and answerWaker.
//
// Code that needs only the transaction and one given run is written as a plain function, not as a method.
type execution struct {
	m    *Machine
	tx   *core.Tx
	runs runCache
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
	*x = execution{m: m, tx: tx, runs: runCache{tx, x.runs.loaded}, ended: x.ended[:0]}
	x.timers = runtimers.New(tx, m.timers, m)
	x.permits = queues.New(tx, &x.timers, x, &m.woken)
	x.waits = waits.NewMatcher(tx, &x.timers, x)
	x.calls = calls.New(tx, m.requests)
	return x
}

// Run lets the permits and the waits load a run. It returns nil if the run does not exist.
func (x *execution) Run(number uint64) (*rows.Run, error) { return x.runs.Run(number) }
