package router

import (
	"bytes"
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/timers"
)

// settle applies a member's result for a delivery: ack (done), nak (retry), park (dead letter) or skip. The event must
// still be pending, and there must have been no seek since the delivery. settle does not check which member holds the
// event, because only the leader knows that.
func (m *deliveryMachine) settle(tx *core.Tx, o settleOp) ([]byte, error) {
	t, bad := parseToken(o.token)
	if bad != nil {
		return nil, fmt.Errorf("%w: settle: %v", core.ErrUndecodable, bad)
	}
	g, ok, err := getProgress(tx, t.generation)
	if err != nil {
		return nil, err
	}
	if !ok || !bytes.Equal(g.name, o.name) {
		return nil, event.Errorf(event.CodeStaleToken, "generation %d of subscription %q is over", t.generation, o.name)
	}
	p, ok, err := getPending(tx, t.generation, o.position)
	switch {
	case err != nil:
		return nil, err
	case !ok && o.position > g.cursor:
		// The operation that should have stored the event as pending was lost. The leader will propose it again, so the
		// member must retry.
		return nil, event.Errorf(event.CodeUnavailable, "the cursor of subscription %q has not come to position %d yet; ask it again", o.name, o.position)
	case !ok:
		return nil, alreadyAcked(o.position, 0)
	case p.done:
		return nil, alreadyAcked(o.position, p.settled)
	case o.fails() && t.isCounted(p.failures.count):
		return nil, staleToken("attempt %d at position %d is counted already", t.attempt, o.position)
	}
	if err := checkOnlyAnswer(tx, &o, t.generation); err != nil {
		return nil, err
	}
	if err := noteRepeatedEffects(tx, &o, t.generation); err != nil {
		return nil, err
	}
	if tx.Feature() >= feature.Causes {
		tx.Settles(o.position)
	}
	c := &pendingUpdate{deliveryMachine: m, tx: tx, generation: t.generation, position: o.position, pending: p, verb: o.verb}
	gone := false
	switch o.verb {
	case verbAck, verbSkip:
		err = c.done(g.trimmed)
	case verbNak:
		gone, err = c.nak(&o)
	case verbPark:
		gone = true
		c.addFailure(o.reason)
		err = c.giveUpAs(o.name)
	}
	if err == nil && o.verb == verbAck && o.position <= g.lastLost {
		err = tx.RetractLoss(string(o.name), o.position)
	}
	if err != nil {
		return nil, err
	}
	return settled(tx.Position(), gone), nil
}

func alreadyAcked(position, by event.Position) *event.Error {
	e := event.Errorf(event.CodeAlreadyAcked, "position %d is settled already", position)
	e.Position = by
	return e
}

// pendingUpdate is a pending event that an operation is changing.
type pendingUpdate struct {
	*deliveryMachine
	tx         *core.Tx
	generation uint64
	position   event.Position
	pending    pending
	verb       int // how the attempt ended, such as verbAck; verbLost if the member reported nothing
}

// done marks the event as done, and notifies the dispatcher.
func (c *pendingUpdate) done(trimmed event.Position) error {
	c.tx.Note(noteDone{c.generation, c.position, c.verb, false, 0})
	return c.end(trimmed)
}

// end marks the event as finished. Finished events below the given position are not stored, so for such an event it
// deletes the row instead.
func (c *pendingUpdate) end(trimmed event.Position) error {
	c.cancel()
	if c.position < trimmed {
		return deletePending(c.tx, c.generation, c.position)
	}
	return putPending(c.tx, c.generation, c.position, &pending{done: true, settled: c.tx.Position()})
}

// nak counts a failed attempt. It schedules a retry, or makes the event a dead letter and returns true. If a retry is
// already scheduled, nak does nothing: the attempt was counted when it timed out or its member disconnected.
func (c *pendingUpdate) nak(o *settleOp) (gone bool, err error) {
	if c.pending.due != 0 {
		return false, nil
	}
	s, err := ownSubscription(c.tx, o.name)
	if err != nil {
		return false, err
	}
	config, err := appliedConfig(o.name, s.config)
	if err != nil {
		return false, err
	}
	c.addFailure(o.reason)
	if c.pending.failures.count >= config.MaxDeliver {
		return true, c.giveUp(&config, s.id, s.linked)
	}
	delay := time.Duration(o.delay)
	if !o.delayed {
		delay = backoff(&config, c.pending.failures.count)
	}
	return false, c.wait(delay)
}

// backoff returns the retry delay after the given number of failed attempts.
func backoff(config *event.Subscription, attempts int) time.Duration {
	return config.Backoff[min(attempts, len(config.Backoff))-1]
}

// addFailure records a failed attempt with its time and reason.
func (c *pendingUpdate) addFailure(reason []byte) {
	c.pending.failures = c.pending.failures.with(c.tx.Stamp(), reason)
}

// wait stores the event, and schedules its retry after a delay.
func (c *pendingUpdate) wait(delay time.Duration) error {
	c.pending.due, c.pending.timer = 0, 0
	if delay > 0 {
		payload := eventKey(timerWait, c.generation, c.position)
		t := c.timers.Set(c.tx, c.owner, max(c.tx.Now(), 0)+int64(delay), payload)
		c.pending.due, c.pending.timer = t.Due, t.Number
	}
	c.tx.Note(noteWaiting{c.generation, c.position, c.pending.failures.count, c.pending.due, c.verb})
	return putPending(c.tx, c.generation, c.position, &c.pending)
}

// cancel cancels the timer of an event that waits for a retry.
func (c *pendingUpdate) cancel() {
	if c.pending.due != 0 {
		c.timers.Cancel(c.tx, timers.Timer{Due: c.pending.due, Number: c.pending.timer})
	}
}

// endWait makes an event ready when its retry timer fires. It does nothing if the event is done or has another timer.
func (m *deliveryMachine) endWait(tx *core.Tx, t timers.Timer, generation uint64, position event.Position) error {
	_, ok, err := getProgress(tx, generation)
	if !ok || err != nil {
		return err
	}
	p, ok, err := getPending(tx, generation, position)
	if !ok || err != nil || p.done || p.timer != t.Number {
		return err
	}
	p.due, p.timer = 0, 0
	tx.Note(noteReady{generation, position, 0})
	return putPending(tx, generation, position, &p)
}

// settled encodes the reply to a member that has acknowledged an event or reported another result.
func settled(position event.Position, dead bool) []byte {
	var space [16]byte
	body := wire.AppendUint(space[:0], 1, uint64(position))
	if dead {
		body = wire.AppendUint(body, 2, 1)
	}
	return wire.AppendMessage(make([]byte, 0, 2+len(body)), 6, body)
}

// changed encodes the reply to an operation that changes a subscription.
func changed(generation uint64, created bool) []byte {
	body := wire.AppendUint(nil, 1, generation)
	if created {
		body = wire.AppendUint(body, 2, 1)
	}
	return wire.AppendMessage(nil, 4, body)
}
