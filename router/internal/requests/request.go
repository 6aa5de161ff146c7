package requests

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// OutcomeKept is how long the outcome of a request is kept after its deadline.
const OutcomeKept = time.Hour

// Send executes the operation send_request, which appends a request and stores its state.
func (m *Machine) Send(tx *core.Tx, o routerop.Send) ([]byte, error) {
	if o.Once != nil {
		return m.sendOnce(tx, o)
	}
	position, duplicate, err := m.sendRequest(tx, o)
	return sent(position, duplicate, false), err
}

func (m *Machine) sendRequest(tx *core.Tx, o routerop.Send) (position event.Position, duplicate bool, err error) {
	tx.Arrives(o.Origin)
	position, revision, err := tx.Append(string(o.Stream), event.ExpectAny, o.Event)
	if err != nil {
		return 0, false, err
	}
	if revision == 0 {
		// The event is a duplicate.
		_, ok, err := rows.GetRequest(tx, position)
		if err == nil && !ok {
			err = event.Errorf(event.CodeExists, "the event is at position %d and no request that is still known", position)
		}
		return position, true, err
	}
	now := max(tx.Now(), 0)
	r := rows.Request{Deadline: now + o.Timeout, Gather: o.Gather, Sender: tx.Principal()}
	if _, err := rows.Pin(tx, position, rows.RequestPin()); err != nil {
		return 0, false, err
	}
	timer := rows.NumberKey(rows.TimerDeadline, uint64(position))
	if until := keptUntil(&o, now, r.Deadline); until > r.Deadline+int64(OutcomeKept) {
		timer = binary.BigEndian.AppendUint64(timer, uint64(until))
	}
	m.timers.Set(tx, m.owner, r.Deadline, timer)
	rows.PutRequest(tx, position, &r)
	return position, false, nil
}

// Respond appends a response to a request. It accepts a response after the deadline in two cases:
//
// A request that may be retried (see rows.Call) accepts its first successful response at any time.
//
// Any request that is still stored accepts a late response that is committed with the handler's acknowledgement. The
// exception is a late error response to a run, because the run's next attempt asks again.
//
// Other late responses are dropped without an error, so the rest of their commit takes effect.
func (m *Machine) Respond(tx *core.Tx, o routerop.Respond) ([]byte, error) {
	c, err := rows.GetCall(tx, o.Request)
	switch {
	case err != nil:
		return nil, err
	case c == nil || c.Owner == rows.OwnerSingle:
	case c.Response != 0:
		return responded(0, event.CodeAlreadyAnswered), nil
	case succeeds(o.Event):
		position, err := m.answerCall(tx, c, o)
		return responded(position, ""), err
	default:
		if err := allowEffectsAgain(tx, c, o.Request); err != nil {
			return nil, err
		}
	}
	r, ok, err := rows.GetRequest(tx, o.Request)
	if err != nil {
		return nil, err
	}
	switch {
	case !ok:
		return responded(0, event.CodeNotFound), nil
	case r.State == rows.RequestAnswered:
		return responded(0, event.CodeAlreadyAnswered), nil
	case tx.Feature() >= feature.Calls && tx.Beside(ops.Settle) != nil && succeeds(o.Event):
		// Accept the response even if it is late, because the handler's effects are committed.
	case tx.Feature() >= feature.LateProblems && tx.Beside(ops.Settle) != nil && (c == nil || c.Owner != rows.OwnerRun):
	case r.State == rows.RequestExpired || tx.Now() >= r.Deadline:
		// The deadline's timer may not have fired yet.
		return responded(0, event.CodeDeadlineExceeded), nil
	}
	position, err := m.take(tx, o.Request, &r, o.Stream, o.Event)
	if err != nil {
		return nil, err
	}
	return responded(position, ""), nil
}

// take appends a response to a request. The request is answered once it has all expected responses.
func (m *Machine) take(tx *core.Tx, p event.Position, r *rows.Request, stream, response []byte) (event.Position, error) {
	position, _, err := tx.Append(string(stream), event.ExpectAny, response)
	if err != nil || slices.Contains(r.Responses, position) { // the same response again
		return position, err
	}
	m.PurgeWith(tx, p, position)
	r.Responses = append(r.Responses, position)
	if len(r.Responses) < r.Gather {
		rows.PutRequest(tx, p, r)
		return position, nil
	}
	late := r.State == rows.RequestExpired
	r.State = rows.RequestAnswered
	rows.PutRequest(tx, p, r)
	if late {
		return position, nil // The request already ended when it expired.
	}
	return position, m.ended(tx, p, End{Response: position, Event: response})
}

// expire runs at the deadline of a request, and marks it as expired if it is still open. The request's outcome is then
// kept at least until the given time.
func (m *Machine) expire(tx *core.Tx, t timers.Timer, position event.Position, until int64) error {
	r, ok, err := rows.GetRequest(tx, position)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("%w: no request at position %d for its deadline", rows.ErrCorrupt, position)
	}
	m.timers.Set(tx, m.owner, max(until, t.Due+int64(OutcomeKept)), rows.NumberKey(rows.TimerForget, uint64(position)))
	if r.State == rows.RequestOpen {
		r.State = rows.RequestExpired
		rows.PutRequest(tx, position, &r)
		return m.ended(tx, position, End{})
	}
	return nil
}

// forget deletes the stored state of a request, and lets retention delete its event.
func forget(tx *core.Tx, position event.Position) {
	tx.Delete(rows.NumberKey(rows.KindRequest, uint64(position)))
	tx.Unpin(position, rows.RequestPin())
}

func sent(position event.Position, duplicate, replayed bool) []byte {
	body := wire.AppendUint(nil, 1, uint64(position))
	return wire.AppendMessage(nil, 7, wire.AppendBool(wire.AppendBool(body, 2, duplicate), 3, replayed))
}

func responded(position event.Position, code event.Code) []byte {
	body := wire.AppendUint(nil, 1, uint64(position))
	return wire.AppendMessage(nil, 8, wire.AppendBytes(body, 2, []byte(code)))
}

// PurgeWith purges the new event at p, such as a response, if its request has been purged. It leaves the purge to a
// timer, because the current commit may still fail.
func (m *Machine) PurgeWith(tx *core.Tx, request, p event.Position) {
	if tx.IsPurgedEvent(request) {
		m.timers.Set(tx, m.owner, max(tx.Now(), 0), rows.NumberKey(rows.TimerPurge, uint64(p)))
	}
}
