package deliveries

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/rows"
)

// Machine executes the operations on subscriptions and their events.
type Machine struct {
	timers   *timers.Table
	owner    timers.Owner
	requests *requests.Machine
}

// New returns a machine that sets its timers in t, in the name of the owner.
func New(t *timers.Table, owner timers.Owner, r *requests.Machine) Machine {
	return Machine{timers: t, owner: owner, requests: r}
}

// Fire ends the backoff of an event. It passes all other timers to the machine of requests.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	r := wire.ReadRow(payload)
	switch kind := r.Byte(); {
	case kind == rows.TimerFormer:
		tx.Delete(payload)
		return nil
	case kind != rows.TimerWait:
		return m.requests.Fire(tx, t, payload)
	}
	generation, position := r.BE8(), event.Position(r.BE8())
	if err := r.Done(rows.ErrCorrupt, "timer of a wait"); err != nil {
		return err
	}
	return m.endWait(tx, t, generation, position)
}
