package consumer

import (
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/effecterr"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/managers"
)

// maxReason is the length in bytes to which the cluster truncates the reason in a handler's result, such as an error
// message.
const maxReason = 8 << 10

// settle queues a handler's result for sending, and frees the goroutine w for the next delivery. If err is not nil,
// it queues a negative acknowledgement instead, so that the event is redelivered.
func (m *member) settle(w *worker, d *delivery, s managers.Settlement, effects []byte, err error) {
	m.mu.Lock()
	switch {
	case d.taken:
		m.goneLocked(d, nil)
	case d.gone:
		err = event.Errorf(event.CodeStaleToken, "position %d: the lease was lost while it was handled", d.Position)
	case s.InNode.GivesBack():
		m.giveBackLocked(d)
	case m.late && s.Verb == managers.Nak:
		m.giveBackLocked(d) // shutdown interrupted the handler, so this is not a failed attempt
	case err != nil:
		m.queueLocked(d, managers.Settlement{Verb: managers.Nak, Reason: err.Error()}, nil)
		d.refused = true
	default:
		m.queueLocked(d, s, effects)
	}
	if err != nil {
		// The Refused callback may be slow, so call it without the lock, and before the worker gets another delivery.
		m.mu.Unlock()
		d.ctx.cancel(nil)
		wakeup.Send(m.wake)
		m.consumer.Refused(d.Delivery, err)
		m.mu.Lock()
	}
	m.releaseLocked(w)
	m.mu.Unlock()
	d.ctx.cancel(nil)
	wakeup.Send(m.wake)
}

// queueLocked queues a handler's result and effects, to be sent to the cluster.
func (m *member) queueLocked(d *delivery, s managers.Settlement, effects []byte) {
	m.lastID++
	d.id, d.verb, d.reason, d.delay, d.effects, d.sends = m.lastID, s.Verb, cutReason(s.Reason), s.Delay, effects, 0
	m.unanswered[d.id] = d
	m.out = append(m.out, d)
}

// cutReason shortens the reason in a handler's result to maxReason bytes, and makes it valid UTF-8.
func cutReason(s string) string {
	if len(s) > maxReason {
		s = s[:maxReason]
		for i := 0; i < utf8.UTFMax && !utf8.ValidString(s[max(0, len(s)-utf8.UTFMax):]); i++ {
			s = s[:len(s)-1]
		}
	}
	return strings.ToValidUTF8(s, "\uFFFD")
}

// refusal is a delivery whose handler result the cluster has refused, with the cluster's error.
type refusal struct {
	delivery managers.Delivery
	err      error
}

// accept processes a frame from the server. The boolean result is true if the frame had a delivery, or the final answer
// to a handler's result.
func (m *member) accept(frame *wire.Deliveries) (progress bool, bad *event.Error) {
	now := time.Now()
	deliveries, bad := m.decode(frame.Deliveries, now)
	if bad != nil {
		return false, bad
	}
	m.mu.Lock()
	bad = m.loseLocked(frame.Lost)
	refused, progress, worse := m.resolveLocked(frame.Results)
	for _, d := range deliveries {
		m.beginLocked(d, now)
	}
	m.mu.Unlock()
	if bad == nil {
		bad = worse
	}
	if len(frame.Results) > 0 || len(frame.Lost) > 0 || len(deliveries) > 0 {
		wakeup.Send(m.wake) // the sender may need to request deliveries, renew leases or end the stream
	}
	for _, r := range refused {
		m.consumer.Refused(r.delivery, r.err)
	}
	return progress || len(deliveries) > 0, bad
}

// decode decodes the deliveries in a frame. Their leases begin at the given arrival time.
func (m *member) decode(encoded [][]byte, now time.Time) ([]*delivery, *event.Error) {
	if len(encoded) == 0 {
		return nil, nil
	}
	deliveries := make([]*delivery, 0, len(encoded))
	for _, b := range encoded {
		var w wire.Delivery
		if err := w.Decode(b); err != nil {
			return nil, event.Errorf(event.CodeUnavailable, "decode delivery: %v", err)
		}
		recorded, err := runwire.DecodeRecorded(w.Recorded)
		if err != nil {
			return nil, rpcerr.From(err)
		}
		d := &delivery{Delivery: managers.Delivery{
			Recorded: recorded, Subscription: m.subscription, EffectKey: w.EffectKey, EventKey: w.EventKey,
			Generation: w.Generation, Attempt: int(w.Attempt), Last: w.Last, Lease: now.Add(time.Duration(w.Lease)),
		}, lease: time.Duration(w.Lease), epoch: m.epoch}
		d.token = append(d.space[:0], w.Token...) // copy the token, because the frame is not kept
		if w.Deadline != 0 {
			d.Deadline = time.Unix(0, w.Deadline).UTC()
		}
		deliveries = append(deliveries, d)
	}
	return deliveries, nil
}

// loseLocked cancels the deliveries that the leader has taken away from this member. If a handler's result is already
// queued, the member still waits for the cluster's answer to it.
func (m *member) loseLocked(lost [][]byte) *event.Error {
	for _, b := range lost {
		var h wire.Held
		if err := h.Decode(b); err != nil {
			return event.Errorf(event.CodeUnavailable, "decode what is lost: %v", err)
		}
		d := m.held[event.Position(h.Position)]
		if d == nil || string(d.token) != string(h.Token) {
			continue
		}
		m.goneLocked(d, event.Errorf(event.CodeStaleToken, "position %d: the lease was lost", d.Position))
	}
	return nil
}

// resolveLocked processes the cluster's answers to the handler results (settlements) that the member has sent.
func (m *member) resolveLocked(results [][]byte) (refused []refusal, progress bool, bad *event.Error) {
	for _, b := range results {
		var s wire.Settled
		if err := s.Decode(b); err != nil {
			return refused, progress, event.Errorf(event.CodeUnavailable, "decode result: %v", err)
		}
		d := m.unanswered[s.ID]
		if d == nil {
			continue // a duplicate answer, because the handler's result was sent twice
		}
		if s.Error == nil {
			m.doneLocked(d)
			progress = true
			continue
		}
		e := settlementError(rpcerr.Decode(s.Error))
		switch {
		case rpcerr.Retryable(e.Code) || e.Code == event.CodeOutcomeUnknown || e.Code == event.CodeNoSpace:
			// Resend the handler's result later. This includes a full disk, which is not a failure of the handler.
			m.again = append(m.again, d)
			continue
		case m.repeatAfterConflictLocked(d, e):
			progress = true
			continue
		case e.Code == event.CodeAlreadyAcked && d.sends > 1:
			// The handler's result was sent more than once, so assume that an earlier attempt succeeded.
		case d.refused:
			// The request for redelivery was refused too. The Refused callback already got the first refusal, so
			// leave it to the cluster to end the delivery's lease.
		default:
			refused = append(refused, refusal{d.Delivery, e})
		}
		m.doneLocked(d)
		progress = true
		if !d.refused && e.Code != event.CodeAlreadyAcked && e.Code != event.CodeStaleToken && !d.gone {
			d.refused = true
			m.held[d.Position] = d
			failure := managers.Settlement{Verb: managers.Nak, Reason: e.Error()}
			if effecterr.IsFinal(e) {
				failure.Verb = managers.Park
			}
			m.queueLocked(d, failure, nil)
		}
	}
	if progress {
		m.setbacks.Reset()
	}
	return refused, progress, bad
}

// settlementError returns the reason why the cluster refused a handler's result (settlement).
//
// If the result had effects, the given error is check_failed, and lists each failed operation of the commit. The
// settlement is the first operation. If only effects failed, the given error is returned unchanged.
func settlementError(e *event.Error) *event.Error {
	if len(e.Violations) > 0 && e.Violations[0].Op == 0 {
		return e.Violations[0].Err
	}
	return e
}

// doneLocked forgets a delivery after the cluster has given its final answer to the handler's result.
func (m *member) doneLocked(d *delivery) {
	delete(m.unanswered, d.id)
	if m.held[d.Position] == d {
		delete(m.held, d.Position)
	}
}

// owed reports whether the cluster has yet to answer a handler's result.
func (m *member) owed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.unanswered) > 0
}
