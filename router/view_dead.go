package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

// DeadLetter is an event that a subscription has stopped retrying.
type DeadLetter struct {
	Position   event.Position
	Generation uint64 // the value of Subscription.Generation when the event became a dead letter
	Stamp      int64  // when the event became a dead letter, in nanoseconds since 1970
	Attempts   []Attempt
}

// Attempt is a failed attempt to handle an event.
type Attempt struct {
	Stamp  int64 // the time of the failure, in nanoseconds since 1970
	Reason string
}

// DeadOf returns up to limit dead letters of the subscription with this ID, in ascending order, starting after the
// given position. It also reports whether there are more.
func DeadOf(v *core.View, id uint64, after event.Position, limit int) (list []DeadLetter, more bool, err error) {
	it := v.Scan(machineName, eventKey(kindDead, id, after+1), eventsEnd(kindDead, id), false)
	defer it.Close()
	for it.Next() {
		if len(list) >= limit {
			return list, true, nil
		}
		d, err := parseDead(it.Value())
		if err != nil {
			return nil, false, err
		}
		letter := DeadLetter{Position: positionOf(it.Key()), Generation: d.generation, Stamp: d.stamp}
		for _, f := range d.failures.all() {
			letter.Attempts = append(letter.Attempts, Attempt{Stamp: f.stamp, Reason: f.reason})
		}
		list = append(list, letter)
	}
	return list, false, it.Err()
}

// DeadCount returns the number of a subscription's dead letters. It stops counting at the given maximum.
func DeadCount(v *core.View, id uint64, most int) (int, error) {
	it := v.Scan(machineName, eventKey(kindDead, id, 0), eventsEnd(kindDead, id), false)
	defer it.Close()
	n := 0
	for n < most && it.Next() {
		n++
	}
	return n, it.Err()
}

// RequestState says whether a request is open, answered or expired.
type RequestState byte

// These are the states of a request. An open request still waits for responses. The values match
// edri.v1.RequestOutcome.State.
const (
	RequestOpen     RequestState = requestOpen
	RequestAnswered RequestState = requestAnswered // all responses are there
	RequestExpired  RequestState = requestExpired  // the deadline passed before all responses arrived
)

// Request is the stored state of a request.
type Request struct {
	State     RequestState
	Deadline  int64 // by the cluster's time, in nanoseconds since 1970
	Gather    int   // the number of expected responses
	Responses []event.Position
	// Sender is the principal that sent the request. It is empty for anonymous callers, and in rows that predate
	// permissions.
	Sender string
	// Call is a hash that the request shares with all its retries. It is zero if the router does not track retries of
	// this request.
	Call ids.Hash

	claims claims
	call   *call // the request's attempts, or nil if its retries are not tracked
}

// RequestOf returns the request at a position. The second result is false if there is none, or if its outcome is no
// longer kept. Request.Call may be set even then. An open request may already be past its deadline.
func RequestOf(v *core.View, position event.Position) (q Request, known bool, err error) {
	if q.call, err = viewCall(v, position); err != nil {
		return q, false, err
	}
	if q.call != nil {
		q.Call = q.call.hash
	}
	r, known, err := viewRequest(v, position)
	q.State, q.Deadline, q.Gather = RequestState(r.state), r.deadline, r.gather
	q.Responses, q.Sender, q.claims = r.responses, r.sender, r.claims
	return q, known, err
}

// LastFailure returns an event's last failed attempt, if the event waits for a retry or is a dead letter. Otherwise it
// returns zero values.
func LastFailure(v *core.View, s *Subscription, position event.Position) (last Attempt, isDead bool, _ error) {
	p, ok, err := viewPending(v, s.Generation, position)
	if err != nil {
		return last, false, err
	}
	if ok && !p.done {
		if p.due != 0 {
			last = lastAttempt(p.failures)
		}
		return last, false, nil
	}
	row, err := v.Get(machineName, eventKey(kindDead, s.ID, position))
	if row == nil || err != nil {
		return last, false, err
	}
	d, err := parseDead(row)
	if err != nil {
		return last, false, err
	}
	return lastAttempt(d.failures), true, nil
}

func lastAttempt(f failures) Attempt {
	if f.count == 0 {
		return Attempt{}
	}
	last := f.all()[f.count-1]
	return Attempt{Stamp: last.stamp, Reason: last.reason}
}
