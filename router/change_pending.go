package router

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/timers"
)

// skippedType is the type of the event that says which pending event a person has skipped, and why.
const skippedType = "edri.subscription.skipped"

// changePendingOp is a decoded edri.v1.ChangePending, with which an operator skips or retries a pending event.
type changePendingOp struct {
	name     []byte
	position event.Position
	skip     bool
	reason   []byte
}

func decodeChangePending(b []byte) (changePendingOp, error) {
	var o changePendingOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetUint64((*uint64)(&o.position))
		case 3:
			f.SetBool(&o.skip)
		case 4:
			f.SetBytes(&o.reason)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkChangePending(o changePendingOp) error {
	switch {
	case o.position == 0:
		return event.Errorf(event.CodeInvalid, "position: is missing")
	case o.skip:
		return checkSkipReason(o.name, o.reason)
	case len(o.reason) > 0:
		return event.Errorf(event.CodeInvalid, "reason: only a skip has one")
	}
	return checkName(o.name)
}

// changePending executes change_pending, by which an operator skips a pending event or retries it at once. If a member
// acknowledges the event while an operator skips it, the first operation in the Raft log wins.
func (m *deliveryMachine) changePending(tx *core.Tx, o changePendingOp) ([]byte, error) {
	s, err := mustSubscription(tx, o.name)
	if err != nil {
		return nil, err
	}
	config, err := appliedConfig(o.name, s.config)
	if err != nil {
		return nil, err
	}
	g, _, err := getProgress(tx, s.generation)
	if err != nil {
		return nil, err
	}
	p, ok, err := getPending(tx, s.generation, o.position)
	if err != nil {
		return nil, err
	}
	c := &pendingUpdate{deliveryMachine: m, tx: tx, generation: s.generation, position: o.position, pending: p, verb: verbSkip}
	switch {
	case !ok && o.position > g.cursor:
		return nil, event.Errorf(event.CodeNotFound, "position %d is not pending: the cursor of subscription %q is at %d", o.position, o.name, g.cursor)
	case !ok || p.done:
		return nil, event.Errorf(event.CodeNotFound, "position %d is not pending in subscription %q: it is done, a dead letter, or not selected", o.position, o.name)
	case o.skip:
		tx.Note(noteSkipped{s.generation, o.position})
		if err := c.done(g.trimmed); err != nil {
			return nil, err
		}
		tx.Settles(o.position)
		if err := announce(tx, &config, skippedType, dismissedData(config.Name, []event.Position{o.position}, o.reason)); err != nil {
			return nil, fmt.Errorf("append what was skipped: %w", err)
		}
	case p.due == 0:
		return nil, event.Errorf(event.CodeCheckFailed, "position %d does not wait for a retry: a member has it, or gets it when its turn comes", o.position)
	default:
		c.cancel()
		if err := m.endWait(tx, timers.Timer{Due: p.due, Number: p.timer}, s.generation, o.position); err != nil {
			return nil, err
		}
	}
	return changed(s.generation, false), nil
}
