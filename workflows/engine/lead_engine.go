package engine

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/inbox"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/note"
)

// Node is the part of a node that the leader's loop needs.
type Node interface {
	Now() int64
	View() *core.View
	Enqueue(op uint32, body []byte, done func(*event.Error))
	// WhenApplied calls the callback as soon as View includes every commit that was acknowledged before
	// WhenApplied was called.
	WhenApplied(do func())
	// Alarm raises an alarm for operators. ClearAlarms clears all alarms whose subjects have a prefix (kind), except
	// for the listed subjects (keep).
	Alarm(subject, what string)
	ClearAlarms(kind string, keep []string)
}

// Engine is the state machine of workflow runs. On the leader, it also assigns the runs to workers.
type Engine struct {
	*Machine
	// TimeStep, if set, receives the durations of steps while this node is the leader. Set it before the node
	// leads.
	TimeStep StepTimer
	// TestRules, unless 0, are the replay rules that the leader gives each run before its first worker gets it. Test
	// clusters set it, to test how the runs of earlier releases continue. A real node leaves it 0.
	TestRules atomic.Uint32

	logger    *slog.Logger
	leading   atomic.Pointer[dispatcher] // nil while this node does not lead
	waiting   waiting
	expired   expiredRuns
	counts    counts
	bulkBegun chan struct{} // wakes RepairInBulk
}

// New returns an engine that keeps its timers in t and sends its requests through r. r must notify the engine when
// a request ends (see router.Machine.Tell).
func New(t *timers.Table, r Requests, logger *slog.Logger) *Engine {
	return &Engine{Machine: NewMachine(t, r), logger: logger, counts: counts{begun: make(chan struct{}, 1)}, bulkBegun: make(chan struct{}, 1)}
}

// StateMachine returns the state machine, with the hooks that update the engine's memory and let the leader check
// operations before they enter the Raft log.
func (e *Engine) StateMachine() core.StateMachine {
	s := e.Machine.StateMachine()
	s.Observe, s.Admits, s.Admit = e.observe, e.admits, e.admit
	s.Opened, s.Replaced = e.counts.opened, e.waiting.replaced
	return s
}

func (e *Engine) observe(index uint64, notes []any) {
	e.waiting.wake(notes)
	e.counts.observe(index, notes)
	if d := e.leading.Load(); d != nil {
		d.inbox.Put(index, notes)
	}
	if slices.Contains(notes, any(note.Bulk{})) {
		wakeup.Send(e.bulkBegun)
	}
}

// Lead gives runs to workers until ctx ends. The leader runs it.
func (e *Engine) Lead(ctx context.Context, node Node) error {
	l, err := e.Begin(node)
	if err != nil {
		return err
	}
	defer l.End()
	ctx, cancel := context.WithCancel(ctx)
	looked := make(chan error, 1)
	go func() {
		defer cancel()
		looked <- l.lookBack(ctx)
	}()
	err = l.run(ctx)
	cancel()
	return errors.Join(err, <-looked)
}

// Leader assigns runs to workers on the leader node. It works only when its methods are called, by
// Engine.Lead or by a test cluster.
type Leader struct {
	*dispatcher
	engine *Engine
	// These fields hold the progress of LookBack, which searches the journal for past events that runs wait for. They
	// say whether more searches may be pending, and at which row key to continue.
	behind   bool
	lookFrom []byte
}

// Begin starts the leader's work on a node. The caller then calls Step and LookBack repeatedly, and finally End.
func (e *Engine) Begin(node Node) (*Leader, error) {
	l := &Leader{dispatcher: e.lead(node), engine: e, behind: true}
	if err := l.load(); err != nil {
		l.End()
		return nil, err
	}
	return l, nil
}

// Leads reports whether this node leads and has loaded the runs.
func (e *Engine) Leads() bool {
	d := e.leading.Load()
	return d != nil && d.loaded.Load()
}

// End stops the leader's work. It disconnects all workers, and clears the alarms about workflows and queues.
func (l *Leader) End() {
	l.engine.leading.Store(nil)
	l.engine.applier.Meter.StepTimer.Store(nil)
	l.close()
	l.node.ClearAlarms(troubleAlarm, nil) // the next leader raises its own alarms
	l.node.ClearAlarms(queueAlarm, nil)
}

// lead creates the dispatcher, which assigns runs to workers. From now on, the engine notifies it of every
// applied change.
func (e *Engine) lead(node Node) *dispatcher {
	d := &dispatcher{
		node: node, logger: e.logger, inbox: inbox.New(), looks: make(chan struct{}, 1),
		troubles: newTroubles(), versions: versions{of: map[string]*served{}},
		overflows: overflows{front: maxFront, counts: map[demandOf]int{}, moving: map[run.Workflow]int{}},
		tasks:     map[uint64]*task{}, queues: map[run.Workflow]*queue{},
		sessions: map[*Session]bool{}, queries: map[uint64]*query{}, testRules: &e.TestRules,
	}
	if e.TimeStep != nil {
		e.applier.Meter.StepTimer.Store((*func(bool, time.Duration))(&e.TimeStep))
	}
	e.leading.Store(d)
	return d
}
