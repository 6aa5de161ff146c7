package requests

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// Machine executes the operations on requests and idempotency keys.
type Machine struct {
	// MaxUsed limits the number of idempotency keys. Only tests change it.
	MaxUsed int

	timers *timers.Table
	owner  timers.Owner
	enders []Ender
}

// New returns a machine that sets its timers in t, in the name of the owner.
func New(t *timers.Table, owner timers.Owner) Machine {
	return Machine{MaxUsed: maxUsed, timers: t, owner: owner}
}

// Fire executes a timer of a request, a call or an idempotency key.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	r := wire.ReadRow(payload)
	switch r.Byte() {
	case rows.TimerDeadline:
		position, until := event.Position(r.BE8()), int64(0)
		if r.More() {
			until = int64(r.BE8())
		}
		if err := r.Done(rows.ErrCorrupt, "timer of a deadline"); err != nil {
			return err
		}
		return m.expire(tx, t, position, until)
	case rows.TimerForget:
		position := event.Position(r.BE8())
		if err := r.Done(rows.ErrCorrupt, "timer of a request's end"); err != nil {
			return err
		}
		forget(tx, position)
		return nil
	case rows.TimerCall:
		first := event.Position(r.BE8())
		if err := r.Done(rows.ErrCorrupt, "timer of a call"); err != nil {
			return err
		}
		return m.forgetCall(tx, first)
	case rows.TimerPurge:
		position := event.Position(r.BE8())
		if err := r.Done(rows.ErrCorrupt, "timer of a purge"); err != nil {
			return err
		}
		tx.PurgeEvents(position)
		return nil
	case rows.TimerUsed:
		return endUse(tx, r.Rest())
	}
	return fmt.Errorf("%w: timer of the router with payload %x", core.ErrUndecodable, payload)
}
