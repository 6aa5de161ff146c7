package router

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Taken is a delivery that another state machine has taken over, for example to run a tunnel. That state machine stores
// the value. The stored layout is:
//
//	BE8 generation | BE8 position | failures
//
// The subscription treats the event as finished. So the event does not count against limits such as max_pending, and
// does not block later events with its ordering key.
type Taken []byte

// Return is the reason why a state machine gives a delivery back to the subscription; see Machine.HandBack.
type Return int

// These are the reasons for handing a delivery back.
const (
	Unfinished Return = iota // the attempt does not count
	Failed                   // the attempt failed, as if a handler had reported an error
	Lost                     // the attempt failed, as if it had timed out
	Rejected                 // the event becomes a dead letter at once
	Afresh                   // the count of failed attempts is reset
)

// returnReason is the reason why a delivery is handed back.
type returnReason int

// These reasons have the values of router.Return, which explains them.
const (
	returnUnfinished returnReason = iota
	returnFailed
	returnLost
	returnRejected
	returnAfresh
)

// parseTaken decodes a router.Taken, which shows the layout.
func parseTaken(t []byte) (generation uint64, position event.Position, f failures, err error) {
	r := wire.ReadRow(t)
	generation, position = r.BE8(), event.Position(r.BE8())
	f = readFailures(&r)
	return generation, position, f, r.Done(errRow, "delivery that was taken over")
}

// TakeOver lets another state machine take responsibility for a delivery. It takes the delivery's acknowledgement as an
// encoded edri.v1.Settle, and executes it. It returns the delivery and its attempt number. The caller must protect the
// event from retention for as long as it may call HandBack.
func (m *Machine) TakeOver(tx *core.Tx, settle []byte) (_ Taken, attempt int, _ error) {
	return m.deliveries.takeOver(tx, settle)
}

// takeOver acknowledges a delivery for another state machine; see router.Machine.TakeOver.
func (m *deliveryMachine) takeOver(tx *core.Tx, settle []byte) (_ []byte, attempt int, _ error) {
	tx = tx.In(machineName)
	o, err := decodeSettle(settle)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: settle: %v", core.ErrUndecodable, err)
	}
	t, _ := parseToken(o.token) // m.settle, below, returns the error for a bad token.
	p, _, err := getPending(tx, t.generation, o.position)
	if err != nil {
		return nil, 0, err
	}
	taken := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, t.generation), uint64(o.position))
	taken = p.failures.append(taken)
	_, err = m.settle(tx, o)
	return taken, p.failures.count + 1, err
}

// HandBack undoes TakeOver, and makes the event pending again. The next delivery ignores the event's ordering key.
// HandBack returns false if no further attempt follows: the event is now a dead letter, or the subscription was deleted
// or moved by a seek.
func (m *Machine) HandBack(tx *core.Tx, t Taken, why Return, reason string, delay time.Duration) (again bool, _ error) {
	return m.deliveries.handBack(tx, t, returnReason(why), reason, delay)
}

// handBack makes the event of a delivery pending again; see router.Machine.HandBack.
func (m *deliveryMachine) handBack(tx *core.Tx, t []byte, why returnReason, reason string, delay time.Duration) (again bool, _ error) {
	tx = tx.In(machineName)
	generation, position, failed, err := parseTaken(bytes.Clone(t))
	if err != nil {
		return false, err
	}
	if why == returnAfresh {
		failed = failures{}
	}
	g, ok, err := getProgress(tx, generation)
	if !ok || err != nil {
		return false, err
	}
	g.name = bytes.Clone(g.name) // Copy the name, because it points into a row that is about to change.
	if err := lowerPin(tx, generation, &g, position); err != nil {
		return false, err
	}
	putProgress(tx, generation, &g)
	c := &pendingUpdate{deliveryMachine: m, tx: tx, generation: generation, position: position, pending: pending{failures: failed}, verb: verbNak}
	if err := putPending(tx, generation, position, &c.pending); err != nil {
		return false, err
	}
	tx.Note(noteReturned{generation, position, failed.count})
	o := settleOp{name: g.name, reason: []byte(reason), delay: int64(delay), delayed: delay > 0}
	switch why {
	case returnUnfinished, returnAfresh:
		return true, nil
	case returnRejected:
		c.verb = verbPark
		c.addFailure(o.reason)
		return false, c.giveUpAs(g.name)
	case returnLost:
		c.verb, o.delayed = verbLost, failed.count == 0 // If this is the first failure, retry without a delay.
	}
	gone, err := c.nak(&o)
	return !gone, err
}

// Pending reports whether a delivery that was handed back may still reach a member.
func (t Taken) Pending(v *core.View) (bool, error) {
	generation, position, _, err := parseTaken(t)
	if err != nil {
		return false, err
	}
	if row, err := v.Get(machineName, generationPin(generation)); row == nil || err != nil {
		return false, err
	}
	p, ok, err := viewPending(v, generation, position)
	return ok && !p.done, err
}
