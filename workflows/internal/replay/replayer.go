package replay

import (
	"context"
	"iter"
	"sync/atomic"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/clustertime"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// A Replayer builds the machines of a worker's runs from their histories.
type Replayer struct {
	Base    context.Context // limits the reading of histories
	Cluster run.Cluster
	Clock   *clustertime.Clock
	Config  machine.Config // applies to each machine
	Replays *atomic.Int64  // counts the replays
}

// Load replays a run's history, so that the worker can continue the run. With strict, even a changed input stops the
// workflow's code. Otherwise the code stops if an effect id may no longer belong to the same work.
func (p *Replayer) Load(def *machine.Definition, of *run.Run, history iter.Seq2[event.Recorded, error], strict bool, onStray func()) (*machine.Machine, error) {
	config := p.Config
	config.Strict, config.ComparesCalls, config.OnStray = strict, !strict, onStray
	m := machine.New(def, *of, config)
	if of.Advance > 0 {
		p.Replays.Add(1)
	}
	err := p.loadRepairs(m, of)
	if err == nil {
		err = m.Replay(history, p.Clock.Now())
	}
	if err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

// loadRepairs finds the events for Machine.ReadRepairs. Each of them starts a new range of Run.History, so loadRepairs
// reads only the first event of each later range.
func (p *Replayer) loadRepairs(m *machine.Machine, of *run.Run) error {
	if len(of.History) < 2 {
		return nil
	}
	begins := make([]run.Range, 0, len(of.History)-1)
	for _, part := range of.History[1:] {
		begins = append(begins, run.Range{From: part.From, To: part.From, Since: part.Since})
	}
	return m.ReadRepairs(p.Cluster.History(p.Base, of.ID, begins))
}
