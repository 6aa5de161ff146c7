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
	// Limits holds the size limits against which requests and responses are validated. The default is
	// event.DefaultLimits. Set it before the node is opened.
	Limits event.Limits

	deliveries deliveryMachine
	requests   requestMachine
}

// deliveryMachine executes the operations on subscriptions and their events.
type deliveryMachine struct {
	timers   *timers.Table
	owner    timers.Owner
	requests *requestMachine
}

// newDeliveryMachine returns a machine that sets its timers in t, in the name of the owner.
func newDeliveryMachine(t *timers.Table, owner timers.Owner, r *requestMachine) deliveryMachine {
	return deliveryMachine{timers: t, owner: owner, requests: r}
}

// requestMachine executes the operations on requests and idempotency keys.
type requestMachine struct {
	// maxUsed limits the number of idempotency keys. Only tests change it.
	maxUsed int

	timers *timers.Table
	owner  timers.Owner
	enders []requestEnder
}

// newRequestMachine returns a machine that sets its timers in t, in the name of the owner.
func newRequestMachine(t *timers.Table, owner timers.Owner) requestMachine {
	return requestMachine{maxUsed: maxUsed, timers: t, owner: owner}
}

var _ timers.Owner = (*Machine)(nil)

// NewMachine returns a machine that keeps its retry delays and deadlines in t. It registers the machine with t.
func NewMachine(t *timers.Table) *Machine {
	m := &Machine{Limits: event.DefaultLimits()}
	m.requests = newRequestMachine(t, m)
	m.deliveries = newDeliveryMachine(t, m, &m.requests)
	t.Register(m)
	return m
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return machineName }

// Fire implements timers.Owner.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	return m.deliveries.fire(tx, t, payload)
}

// fire ends the backoff of an event. It passes all other timers to the machine of requests.
func (m *deliveryMachine) fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	r := wire.ReadRow(payload)
	if r.Byte() != timerWait {
		return m.requests.fire(tx, t, payload)
	}
	generation, position := r.BE8(), event.Position(r.BE8())
	if err := r.Done(errRow, "timer of a wait"); err != nil {
		return err
	}
	return m.endWait(tx, t, generation, position)
}

// fire executes a timer of a request, a call or an idempotency key.
func (m *requestMachine) fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	r := wire.ReadRow(payload)
	switch r.Byte() {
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

// The payload of a timer begins with one of these bytes, which says what is due. BE8 means 8 bytes, big-endian.
const (
	// An event's backoff ends. Payload: BE8 generation, BE8 position.
	timerWait = 'w'
	// A request expires. Payload: BE8 position, and a BE8 end time if the outcome is kept longer than usual.
	timerDeadline = 'd'
	// A request's outcome is deleted. Payload: BE8 position.
	timerForget = 'f'
	// The rows that connect a request's attempts may be deleted. Payload: BE8 position of the first attempt.
	timerCall = 'l'
	// An event is purged because its request was purged. Payload: BE8 position.
	timerPurge = 'p'
	// An idempotency key expires. Payload: the key of its row, without the first byte.
	timerUsed = 'k'
)
