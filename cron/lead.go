package cron

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/inbox"
)

const (
	// The cluster's time may jump when another clock joins the median, so that no wait
	// for it is longer than this.
	maxWait = time.Second
	// After an advance that had no effect.
	retryPause = 100 * time.Millisecond
)

// Node has the parts of a node that the leader's loop needs.
type Node interface {
	Now() int64
	View() *core.View
	Enqueue(op uint32, body []byte, done func(*event.Error))
	// Alarm tells people of a fault, and ClearAlarm that it is over.
	Alarm(subject, what string)
	ClearAlarm(subject string)
}

// Scheduler is the state machine of schedules, and on the leader the loop that tells it
// their times.
type Scheduler struct {
	*Machine
	logger  *slog.Logger
	leading atomic.Pointer[leader] // nil while this node does not lead
	tally   tally
}

// New returns a scheduler whose delayed events are in t, whose requests are r's, which must
// tell it of their ends (router.Machine.Tell), and whose keys are those of the machine of
// package managers/kv.
func New(t *timers.Table, r Requests, keys core.Machine, logger *slog.Logger) *Scheduler {
	return &Scheduler{Machine: NewMachine(t, r, keys), logger: logger}
}

// StateMachine returns the machine, which tells the leader's loop of changes.
func (s *Scheduler) StateMachine() core.StateMachine {
	m := s.Machine.StateMachine()
	m.Observe = s.observe
	return m
}

func (s *Scheduler) observe(index uint64, notes []any) {
	if l := s.leading.Load(); l != nil {
		s.tally.observe(notes)
		l.inbox.Put(index, notes)
	}
}

// Lead tells the machine the times of its schedules until ctx ends. The leader runs it.
func (s *Scheduler) Lead(ctx context.Context, node Node) error {
	l := &leader{
		node: node, logger: s.logger, inbox: inbox.New(), alarms: map[string]noteAlarm{},
	}
	s.leading.Store(l)
	defer s.leading.Store(nil)
	defer node.ClearAlarm(replaceAlarm) // the next leader looks for itself
	defer l.clearAlarms()
	return l.run(ctx)
}

// leader is the loop of the node that leads. One goroutine owns all but the inbox. Its
// cost depends on the schedules that are due, not on those that wait.
type leader struct {
	node   Node
	logger *slog.Logger
	inbox  *inbox.Inbox

	byName        map[string]*job
	byIncarnation map[uint64]*job
	queue         queue

	zones     map[string]*time.Location // that the jobs' plans have
	refreshed int64

	// replacing are schedules of which a fire waits for canceled runs to end.
	replacing map[string]awaited
	nextJudge int64
	// alarms has the raised alarms, by the name of their schedule.
	alarms map[string]noteAlarm
}

func (l *leader) run(ctx context.Context) error {
	if err := l.load(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := l.note(l.inbox.Take()); err != nil {
			return err
		}
		if err := l.refresh(); err != nil {
			return err
		}
		if err := l.judge(); err != nil {
			return err
		}
		if !l.advance() {
			l.wait(ctx)
		}
	}
	return nil
}

// wait returns when there may be something to do.
func (l *leader) wait(ctx context.Context) {
	d := maxWait
	if len(l.queue) > 0 {
		d = min(d, time.Duration(l.queue[0].wake-l.node.Now()))
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-l.inbox.Wake():
	case <-timer.C:
	}
}
