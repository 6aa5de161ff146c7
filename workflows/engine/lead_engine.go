package engine

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/inbox"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/timers"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/note"
)

// Node is the part of a node that the leader's loop needs.
type Node interface {
	Now() int64
	View() *core.View
	Enqueue(op uint32, body []byte, done func(*event.Error))
	// WhenApplied calls do once the View has all that was acknowledged by now.
	WhenApplied(do func())
	// Alarm raises an alarm for people, and ClearAlarms ends those whose subjects begin with
	// kind and are not in keep.
	Alarm(subject, what string)
	ClearAlarms(kind string, keep []string)
}

// Engine is the state machine of runs, and on the leader gives them to workers.
type Engine struct {
	*Machine
	// TimeStep, if set before the node leads, gets the durations of steps while it does.
	TimeStep StepTimer

	logger    *slog.Logger
	leading   atomic.Pointer[dispatcher] // nil while this node does not lead
	waiting   waiting
	counts    counts
	bulkBegun chan struct{} // wakes RepairInBulk
}

// New returns an engine whose timers are in t and whose requests are r's, which must tell
// it of their ends (router.Machine.Tell).
func New(t *timers.Table, r Requests, logger *slog.Logger) *Engine {
	return &Engine{Machine: NewMachine(t, r), logger: logger, counts: counts{begun: make(chan struct{}, 1)}, bulkBegun: make(chan struct{}, 1)}
}

// StateMachine returns the machine, with the parts that the leader has in it.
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

// Leader is the loop of the node that leads, for who makes its steps: Lead, or a cluster for tests.
type Leader struct {
	*dispatcher
	engine *Engine
	// Of LookBack: whether runs may wait for events from before, and where it goes on.
	behind   bool
	lookFrom []byte
}

// Begin makes a node the leader. The caller calls Step and LookBack, and End at the end.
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

// End ends all sessions.
func (l *Leader) End() {
	l.engine.leading.Store(nil)
	l.engine.applier.Meter.StepTimer.Store(nil)
	l.close()
	l.node.ClearAlarms(troubleAlarm, nil) // the next leader looks for itself
	l.node.ClearAlarms(queueAlarm, nil)
}

// lead makes a dispatcher, which from now on is told of applied commands.
func (e *Engine) lead(node Node) *dispatcher {
	d := &dispatcher{
		node: node, logger: e.logger, inbox: inbox.New(), looks: make(chan struct{}, 1),
		troubles: newTroubles(), versions: versions{of: map[string]*served{}},
		overflows: overflows{front: maxFront, counts: map[demandOf]int{}, moving: map[workflows.Workflow]int{}},
		tasks:     map[uint64]*task{}, queues: map[pool]*queue{},
		sessions: map[*Session]bool{}, queries: map[uint64]*query{},
	}
	if e.TimeStep != nil {
		e.applier.Meter.StepTimer.Store((*func(bool, time.Duration))(&e.TimeStep))
	}
	e.leading.Store(d)
	return d
}
