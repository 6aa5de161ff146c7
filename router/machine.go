package router

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/timers"
)

// Machine is the replicated state machine of subscriptions and requests.
type Machine struct {
	timers *timers.Table
	// Limits bound the events of requests and responses in Check, by default
	// event.DefaultLimits. They are set before the node is opened.
	Limits event.Limits
	enders []Ender
	// maxUsed is maxUsed but in tests.
	maxUsed int
}

var _ timers.Owner = (*Machine)(nil)

// NewMachine returns a machine whose waits and deadlines are timers of a table, where it
// registers itself.
func NewMachine(t *timers.Table) *Machine {
	m := &Machine{timers: t, Limits: event.DefaultLimits(), maxUsed: maxUsed}
	t.Register(m)
	return m
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return machineName }

// Fire implements timers.Owner.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	r := wire.ReadRow(payload)
	switch r.Byte() {
	case timerWait:
		generation, position := r.BE8(), event.Position(r.BE8())
		if err := r.Done(errRow, "timer of a wait"); err != nil {
			return err
		}
		return m.endWait(tx, t, generation, position)
	case timerDeadline:
		position, until := event.Position(r.BE8()), int64(0)
		if r.More() {
			until = int64(r.BE8())
		}
		if err := r.Done(errRow, "timer of a deadline"); err != nil {
			return err
		}
		return m.expire(tx, t, position, until)
	case timerForget:
		position := event.Position(r.BE8())
		if err := r.Done(errRow, "timer of a request's end"); err != nil {
			return err
		}
		forget(tx, position)
		return nil
	case timerCall:
		first := event.Position(r.BE8())
		if err := r.Done(errRow, "timer of a call"); err != nil {
			return err
		}
		return m.forgetCall(tx, first)
	case timerPurge:
		position := event.Position(r.BE8())
		if err := r.Done(errRow, "timer of a purge"); err != nil {
			return err
		}
		tx.PurgeEvent(position)
		return nil
	case timerUsed:
		return endUse(tx, r.Rest())
	}
	return fmt.Errorf("%w: timer of the router with payload %x", core.ErrUndecodable, payload)
}

// The payload of a timer begins with its kind.
const (
	timerWait     = 'w' // BE8 generation, BE8 position: the wait of an event is over
	timerDeadline = 'd' // BE8 position: the deadline of a request; BE8 until when its outcome is kept, if it is for longer
	timerForget   = 'f' // BE8 position: a request's outcome is no longer kept
	timerCall     = 'l' // BE8 position: a call may be forgotten
	timerPurge    = 'p' // BE8 position: an event follows its request, which is purged
	timerUsed     = 'k' // rest of the row's key: an idempotency key is no longer kept
)
