package deliveries

import (
	"bytes"
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/token"
)

// Settle applies a member's result for a delivery: ack (done), nak (retry), park (dead letter) or skip. The event must
// still be pending, and there must have been no seek since the delivery. settle does not check which member holds the
// event, because only the leader knows that.
func (m *Machine) Settle(tx *core.Tx, o routerop.Settle) ([]byte, error) {
	t, bad := token.Parse(o.Token)
	if bad != nil {
		return nil, fmt.Errorf("%w: settle: %v", core.ErrUndecodable, bad)
	}
	g, ok, err := rows.GetProgress(tx, t.Generation)
	if err != nil {
		return nil, err
	}
	if !ok || !bytes.Equal(g.Name, o.Name) {
		return nil, event.Errorf(event.CodeStaleToken, "generation %d of subscription %q is over", t.Generation, o.Name)
	}
	p, ok, err := rows.GetPending(tx, t.Generation, o.Position)
	switch {
	case err != nil:
		return nil, err
	case !ok && o.Position > g.Cursor:
		// The operation that should have stored the event as pending was lost. The leader will propose it again, so the
		// member must retry.
		return nil, event.Errorf(event.CodeUnavailable, "the cursor of subscription %q has not come to position %d yet; ask it again", o.Name, o.Position)
	case !ok:
		return nil, token.AlreadyAcked(o.Position, 0)
	case p.Done:
		return nil, token.AlreadyAcked(o.Position, p.Settled)
	case o.Fails() && t.IsCounted(p.Failures.Count):
		return nil, token.Stale("attempt %d at position %d is counted already", t.Attempt, o.Position)
	}
	if err := requests.CheckOnlyAnswer(tx, &o, t.Generation); err != nil {
		return nil, err
	}
	if err := requests.CheckEffectsOnce(tx, &o, t.Generation); err != nil {
		return nil, err
	}
	if tx.Feature() >= feature.Causes {
		tx.Settles(o.Position)
	}
	c := &pendingUpdate{Machine: m, tx: tx, generation: t.Generation, position: o.Position, pending: p, verb: o.Verb}
	gone := false
	switch o.Verb {
	case routerop.VerbAck, routerop.VerbSkip:
		err = c.done(g.Trimmed)
	case routerop.VerbNak:
		gone, err = c.nak(&o)
	case routerop.VerbPark:
		gone = true
		c.addFailure(o.Reason)
		err = c.giveUpAs(o.Name)
	}
	if err == nil && o.Verb == routerop.VerbAck && o.Position <= g.LastLost {
		err = tx.RetractLoss(string(o.Name), o.Position)
	}
	if err != nil {
		return nil, err
	}
	return settled(tx.Position(), gone), nil
}

// pendingUpdate is a pending event that an operation is changing.
type pendingUpdate struct {
	*Machine
	tx         *core.Tx
	generation uint64
	position   event.Position
	pending    rows.Pending
	verb       int // how the attempt ended, such as routerop.VerbAck; routerop.VerbLost if the member reported nothing
}

// done marks the event as done, and notifies the dispatcher.
func (c *pendingUpdate) done(trimmed event.Position) error {
	c.tx.Note(note.Done{Generation: c.generation, Position: c.position, Verb: c.verb, Dead: false, Barrier: 0})
	return c.end(trimmed)
}

// end marks the event as finished. Finished events below the given position are not stored, so for such an event it
// deletes the row instead.
func (c *pendingUpdate) end(trimmed event.Position) error {
	c.cancel()
	if c.position < trimmed {
		return rows.DeletePending(c.tx, c.generation, c.position)
	}
	return rows.PutPending(c.tx, c.generation, c.position, &rows.Pending{Done: true, Settled: c.tx.Position()})
}

// nak counts a failed attempt. It schedules a retry, or makes the event a dead letter and returns true. If a retry is
// already scheduled, nak does nothing: the attempt was counted when it timed out or its member disconnected.
func (c *pendingUpdate) nak(o *routerop.Settle) (gone bool, err error) {
	if c.pending.Due != 0 {
		return false, nil
	}
	s, err := rows.OwnSubscription(c.tx, o.Name)
	if err != nil {
		return false, err
	}
	config, err := subconfig.Applied(o.Name, s.Config)
	if err != nil {
		return false, err
	}
	c.addFailure(o.Reason)
	if c.pending.Failures.Count >= config.MaxDeliver {
		return true, c.giveUp(&config, s.ID, s.Linked)
	}
	delay := time.Duration(o.Delay)
	if !o.Delayed {
		delay = backoff(&config, c.pending.Failures.Count)
	}
	return false, c.wait(delay)
}

// backoff returns the retry delay after the given number of failed attempts.
func backoff(config *event.Subscription, attempts int) time.Duration {
	return config.Backoff[min(attempts, len(config.Backoff))-1]
}

// addFailure records a failed attempt with its time and reason.
func (c *pendingUpdate) addFailure(reason []byte) {
	c.pending.Failures = c.pending.Failures.With(c.tx.Stamp(), reason)
}

// wait stores the event, and schedules its retry after a delay.
func (c *pendingUpdate) wait(delay time.Duration) error {
	c.pending.Due, c.pending.Timer = 0, 0
	if delay > 0 {
		payload := rows.EventKey(rows.TimerWait, c.generation, c.position)
		t := c.timers.Set(c.tx, c.owner, max(c.tx.Now(), 0)+int64(delay), payload)
		c.pending.Due, c.pending.Timer = t.Due, t.Number
	}
	c.tx.Note(note.Waiting{Generation: c.generation, Position: c.position, Attempts: c.pending.Failures.Count, Due: c.pending.Due, Verb: c.verb})
	return rows.PutPending(c.tx, c.generation, c.position, &c.pending)
}

// cancel cancels the timer of an event that waits for a retry.
func (c *pendingUpdate) cancel() {
	if c.pending.Due != 0 {
		c.timers.Cancel(c.tx, timers.Timer{Due: c.pending.Due, Number: c.pending.Timer})
	}
}

// endWait makes an event ready when its retry timer fires. It does nothing if the event is done or has another timer.
func (m *Machine) endWait(tx *core.Tx, t timers.Timer, generation uint64, position event.Position) error {
	_, ok, err := rows.GetProgress(tx, generation)
	if !ok || err != nil {
		return err
	}
	p, ok, err := rows.GetPending(tx, generation, position)
	if !ok || err != nil || p.Done || p.Timer != t.Number {
		return err
	}
	p.Due, p.Timer = 0, 0
	tx.Note(note.Ready{Generation: generation, Position: position, Key: 0})
	return rows.PutPending(tx, generation, position, &p)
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
