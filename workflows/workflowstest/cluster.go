package workflowstest

import (
	"cmp"
	"context"
	"iter"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/machines"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

var _ workflows.Cluster = (*Cluster)(nil)

// Cluster is a cluster in memory: the replicated state of a real node, with its state machines.
type Cluster struct {
	hooksHolder
	state  *core.State
	mux    *core.Mux
	engine *engine.Engine
	node   *node
	// stalled is true while the leader does not search for the events that runs wait for.
	stalled atomic.Bool

	// mu is held while log entries are applied and the leader's loops run. So when a call returns, the cluster has
	// nothing left to do until its timer (Cluster.alarm) fires.
	mu       sync.Mutex
	index    uint64 // index of the last log entry
	epoch    event.Epoch
	entries  []hooks.Entry // the applied log entries; nil unless a restore has turned recording on
	timers   *timers.Leader
	leader   *engine.Leader
	alarm    *time.Timer // fires when the leader's loops have work again
	sessions []*workerSession
	onAdv    func(*run.Advance) Fate
	onLoss   func()            // stops the worker that Test has started; may be nil
	lastID   uint64            // the number in the last generated run ID
	advanced map[uint64]uint64 // the number of each run's last commit of progress
	handlers map[string]Handler
	handled  event.Position // requests up to this position were given to the handlers
	bucketed bool           // the test creates its buckets itself
	values   map[string]any // the Go values of attributes, keyed by their JSON
}

// NewCluster returns an empty cluster. It need not be closed.
func NewCluster() *Cluster {
	c := &Cluster{epoch: event.Epoch{15: 1}, advanced: make(map[uint64]uint64), handlers: make(map[string]Handler), values: make(map[string]any)}
	c.hooksHolder = hooks.NewHolder(c.makeHooks)
	c.node = &node{cluster: c}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.beginLocked(c.openLocked())
	return c
}

// openLocked makes an empty state, and returns its state machines.
func (c *Cluster) openLocked() *machines.Set {
	set := machines.New(event.DefaultLimits(), slog.New(slog.DiscardHandler))
	c.engine, c.index = set.Workflows, 0
	c.engine.RememberOutcomes()
	var err error
	if c.mux, err = core.NewMux(append(set.List(), starter(set.Workflows))...); err == nil {
		c.state, err = core.Open("", core.Config{InMemory: true, Machines: c.mux})
	}
	if err != nil {
		panic(err) // the configuration is constant, so this is a bug
	}
	return set
}

// beginLocked starts the first leader of an epoch.
func (c *Cluster) beginLocked(set *machines.Set) {
	c.applyLocked(core.LeadCommit("test", c.epoch, 0))
	c.applyLocked(core.FeatureCommit(core.FeatureLevel, 0))
	c.timers = set.Timers.Lead(c.node, slog.New(slog.DiscardHandler))
	c.leadLocked()
}

// leadLocked begins the term of a leader.
func (c *Cluster) leadLocked() {
	var err error
	if c.leader, err = c.engine.Begin(c.node); err != nil {
		panic(err) // reading the in-memory state cannot fail
	}
	c.settleLocked()
}

// Define registers a workflow's definition.
func (c *Cluster) Define(ctx context.Context, d workflows.Definition) error {
	m, err := runwire.DefinitionMessage(d)
	if err != nil {
		return err
	}
	m.Queue = cmp.Or(m.Queue, new(edriv1.DeclaredQueue)) // an empty queue removes the workflow's previous queue
	_, err = c.execute(ctx, ops.DefineWorkflow, m)
	return err
}

// History reads the history of a run.
func (c *Cluster) History(_ context.Context, id string, ranges []workflows.Range) iter.Seq2[event.Recorded, error] {
	return func(yield func(event.Recorded, error) bool) {
		list, err := c.history(id, ranges)
		for _, e := range list {
			if !yield(e, nil) {
				return
			}
		}
		if err != nil {
			yield(event.Recorded{}, err)
		}
	}
}

// history returns the events of a run's stream that lie in the ranges.
func (c *Cluster) history(id string, ranges []workflows.Range) (found []event.Recorded, err error) {
	if len(ranges) == 0 {
		return nil, nil
	}
	err = c.scan(log.Query{Stream: workflows.HistoryStream(id), From: ranges[0].Since}, nil, func(e event.Recorded) bool {
		for len(ranges) > 0 && e.Revision > ranges[0].To {
			ranges = ranges[1:]
		}
		if len(ranges) > 0 && e.Revision >= ranges[0].From {
			found = append(found, e)
		}
		return len(ranges) > 0 // the stream goes on with the id's later runs
	})
	return found, err
}
