package cron

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// action is the work of a fire. Each kind has one implementation.
type action interface {
	kind() actionKind
	// decode reads its message, which it may alias, and puts in the defaults.
	decode(body []byte) error
	// check returns an *event.Error that names the field that is wrong.
	check(m *Machine) error
	// rights are those of whoever makes a schedule with it.
	rights(m *Machine, v *core.View) []core.Right
	// changes is how many events a fire appends at most.
	changes() int
	// do executes the action for a fire, within an attempt: an *event.Error fails the fire and
	// undoes all.
	do(m *Machine, tx *core.Tx, s *schedule, f fire) (done, error)
}

// lasting is an action that has an end: fires of it may overlap. Who ends it calls
// Machine.ended, in a later operation than the one in which it began.
type lasting interface {
	action
	// cancel ends the run that a fire of this kind began, and reports whether it is over. If
	// not, the run was asked to end, and Machine.ended tells its end.
	cancel(m *Machine, tx *core.Tx, number uint64) (over bool, err error)
}

// done is the result of an action.
type done struct {
	position event.Position // of the last event; 0: none was appended
	reason   string         // why that is less than all
	number   uint64         // of the run that has begun, among those of its kind; 0: none has
}

// actionKind is the field number in edri.v1.ScheduleAction. It is in rows too.
type actionKind byte

const (
	actionAppend  actionKind = 1
	actionRequest actionKind = 2
	actionKeys    actionKind = 3
	actionStart   actionKind = 4
)

// newAction returns an action of a kind, nil if that is unknown.
func newAction(k actionKind) action {
	switch k {
	case actionAppend:
		return &appendAction{}
	case actionRequest:
		return &requestAction{}
	case actionKeys:
		return &keysAction{}
	case actionStart:
		return &startAction{}
	}
	return nil
}

// decodeAction reads an edri.v1.ScheduleAction; nil: none is given.
func decodeAction(b []byte) (action, error) {
	var a action
	f := wire.Walk(b)
	for f.Next() {
		if a != nil {
			return nil, event.Errorf(event.CodeInvalid, "action: is given twice")
		}
		var body []byte
		f.SetBytes(&body)
		if f.Number < 1<<8 {
			a = newAction(actionKind(f.Number))
		}
		if a == nil {
			f.Unknown()
		}
		if f.Err() != nil {
			return nil, f.Err()
		}
		if err := a.decode(body); err != nil {
			return nil, err
		}
	}
	return a, f.Err()
}

// checkAction checks the rules for all actions, and the action's own bounds.
func (m *Machine) checkAction(a action) error {
	if a == nil {
		return invalid("action: is missing")
	}
	return a.check(m)
}
