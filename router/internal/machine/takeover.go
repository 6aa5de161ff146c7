package machine

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/router/internal/deliveries"
	"github.com/edri-io/edri/router/internal/rows"
)

// Taken is a delivery that another state machine has taken over, for example to run a tunnel. That state machine stores
// the value. The stored layout is:
//
//	BE8 generation | BE8 position | failures
//
// The subscription treats the event as finished. So the event does not count against limits such as max_pending, and
// does not block later events with its ordering key.
type Taken []byte

// Pending reports whether a delivery that was handed back may still reach a member.
func (t Taken) Pending(v *core.View) (bool, error) {
	generation, position, _, err := rows.ParseTaken(t)
	if err != nil {
		return false, err
	}
	if row, err := v.Get(rows.Table, rows.GenerationPin(generation)); row == nil || err != nil {
		return false, err
	}
	p, ok, err := rows.ViewPending(v, generation, position)
	return ok && !p.Done, err
}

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

// TakeOver lets another state machine take responsibility for a delivery. It takes the delivery's acknowledgement as an
// encoded edri.v1.Settle, and executes it. It returns the delivery and its attempt number. The caller must protect the
// event from retention for as long as it may call HandBack.
func (m *Machine) TakeOver(tx *core.Tx, settle []byte) (_ Taken, attempt int, _ error) {
	return m.deliveries.TakeOver(tx, settle)
}

// HandBack undoes TakeOver, and makes the event pending again. The next delivery ignores the event's ordering key.
// HandBack returns false if no further attempt follows: the event is now a dead letter, or the subscription was deleted
// or moved by a seek.
func (m *Machine) HandBack(tx *core.Tx, t Taken, why Return, reason string, delay time.Duration) (again bool, _ error) {
	return m.deliveries.HandBack(tx, t, deliveries.Return(why), reason, delay)
}
