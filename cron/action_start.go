package cron

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Runs has the parts of the workflows' machine that this one needs.
type Runs interface {
	StateMachine() core.StateMachine
	// CheckStart checks an edri.v1.StartRun, whose id may be missing.
	CheckStart(body []byte) error
	// StartIn starts a run in the transaction of another machine; id is that of a run whose
	// start has none, and scheduled the time for which it is started. number names its chain,
	// 0: a run of the id was under way, and is used. position is that of its first event.
	StartIn(tx *core.Tx, body []byte, id string, scheduled int64) (number uint64, position event.Position, err error)
	// CancelIn asks the run that a chain has come to to end, and reports whether it has ended.
	CancelIn(tx *core.Tx, number uint64) (ended bool, err error)
}

// fieldCause is the number of edri.v1.StartRun.cause.
const fieldCause = 16

// startAction starts a run of a workflow. Its message is an edri.v1.StartRun.
type startAction struct {
	start []byte
	id    []byte // that all its runs have; empty: each has its own
}

var _ lasting = (*startAction)(nil)

func (a *startAction) kind() actionKind { return actionStart }

// rights are those of the start. If all runs have one id, each fire may meet the run of the last. So the
// maker needs the deferred rights to its own workflow at once.
func (a *startAction) rights(m *Machine, v *core.View) []core.Right {
	runs := m.Runs.StateMachine()
	rights, _ := runs.Rights(v, ops.StartRun, a.start) // it was checked; apply refuses rights that are missing
	for _, r := range rights {
		if r.Deferred && r.Of == "" && len(a.id) > 0 {
			r.Deferred = false
			rights = append(rights, r)
		}
	}
	return rights
}

func (a *startAction) changes() int { return 1 }

func (a *startAction) decode(body []byte) error {
	a.start = body
	for f := wire.Walk(body); f.Next(); {
		if f.Number == 1 {
			a.id = f.Bytes
		}
	}
	return nil // the machine of workflows returns the error
}

// exclusive reports whether one run of the schedule can be under way at a time.
func (s *Spec) exclusive() bool {
	a, ok := s.action.(*startAction)
	return ok && len(a.id) > 0
}

func (a *startAction) check(m *Machine) error {
	switch {
	case m.Runs == nil:
		return invalid("action: workflows are not served here")
	case len(a.start) > maxActionBytes:
		return event.TooLarge("action: its start in bytes", int64(len(a.start)), maxActionBytes)
	}
	err := m.Runs.CheckStart(a.start)
	if refused, ok := err.(*event.Error); ok {
		within := *refused
		within.Message = "action: start: " + strings.TrimSpace(refused.Message)
		return &within
	}
	return err
}

// reasonUnderWay is why no run was started where one of the id is used.
const reasonUnderWay = "a run of the id is under way"

func (a *startAction) do(m *Machine, tx *core.Tx, s *schedule, f fire) (done, error) {
	tx, err := s.asMaker(tx)
	if err != nil {
		return done{}, err
	}
	start := a.start
	if !f.hash.IsZero() {
		start = wire.AppendBytes(slices.Clip(start), fieldCause, f.hash.String())
	}
	number, position, err := m.Runs.StartIn(tx, start, runID(string(s.name), f), f.nominal)
	if err != nil {
		return done{}, err
	}
	if number == 0 {
		return done{reason: reasonUnderWay}, nil
	}
	return done{position: position, number: number}, nil
}

// runs says by which ids people find the runs of a schedule.
func (s *Spec) runs(name string) string {
	if s.exclusive() {
		return string(s.action.(*startAction).id) // exclusive says that it is one
	}
	return runPrefix(name) + "…"
}

// maxRunName is how much of a schedule's name is in the ids of its runs.
const maxRunName = 100

// runID is the id of the run of a fire whose action gives none. No two in a cluster are the same.
func runID(schedule string, f fire) string { return runPrefix(schedule) + f.id() }

// runPrefix is the prefix of these runs' ids.
func runPrefix(schedule string) string {
	if len(schedule) > maxRunName {
		schedule = strings.ToValidUTF8(schedule[:maxRunName], "")
	}
	return schedule + "/"
}

func (a *startAction) cancel(m *Machine, tx *core.Tx, number uint64) (over bool, err error) {
	return m.Runs.CancelIn(tx, number)
}

// RunEnded is called in apply, with this machine's table, when a run has ended that no
// other continues; number is that of the first of its chain.
func (m *Machine) RunEnded(tx *core.Tx, number uint64) error {
	return m.ended(tx, run{actionStart, number})
}
