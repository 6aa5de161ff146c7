package router

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/timers"
)

// outcomeKept is how long the outcome of a request is kept after its deadline.
const outcomeKept = time.Hour

// send executes the operation send_request, which appends a request and stores its state.
func (m *requestMachine) send(tx *core.Tx, o sendOp) ([]byte, error) {
	if o.once != nil {
		return m.sendOnce(tx, o)
	}
	position, duplicate, err := m.sendRequest(tx, o)
	return sent(position, duplicate, false), err
}

func (m *requestMachine) sendRequest(tx *core.Tx, o sendOp) (position event.Position, duplicate bool, err error) {
	tx.Arrives(o.origin)
	position, revision, err := tx.Append(string(o.stream), event.ExpectAny, o.event)
	if err != nil {
		return 0, false, err
	}
	if revision == 0 {
		// The event is a duplicate.
		_, ok, err := getRequest(tx, position)
		if err == nil && !ok {
			err = event.Errorf(event.CodeExists, "the event is at position %d and no request that is still known", position)
		}
		return position, true, err
	}
	now := max(tx.Now(), 0)
	r := request{deadline: now + o.timeout, gather: o.gather, sender: tx.Principal()}
	if _, err := pin(tx, position, requestPin()); err != nil {
		return 0, false, err
	}
	timer := numberKey(timerDeadline, uint64(position))
	if until := keptUntil(&o, now, r.deadline); until > r.deadline+int64(outcomeKept) {
		timer = binary.BigEndian.AppendUint64(timer, uint64(until))
	}
	m.timers.Set(tx, m.owner, r.deadline, timer)
	putRequest(tx, position, &r)
	return position, false, nil
}

// respond appends a response to a request. It accepts a response after the deadline in two cases:
//
// A request that may be retried (see the type call) accepts its first successful response at any time.
//
// Any request that is still stored accepts a late response that is committed with the handler's acknowledgement. The
// exception is a late error response to a run, because the run's next attempt asks again.
//
// Other late responses are dropped without an error, so the rest of their commit takes effect.
func (m *requestMachine) respond(tx *core.Tx, o respondOp) ([]byte, error) {
	c, err := getCall(tx, o.request)
	switch {
	case err != nil:
		return nil, err
	case c == nil || c.owner == ownerSingle:
	case c.response != 0:
		return responded(0, event.CodeAlreadyAnswered), nil
	case succeeds(o.event):
		position, err := m.answerCall(tx, c, o)
		return responded(position, ""), err
	}
	r, ok, err := getRequest(tx, o.request)
	if err != nil {
		return nil, err
	}
	switch {
	case !ok:
		return responded(0, event.CodeNotFound), nil
	case r.state == requestAnswered:
		return responded(0, event.CodeAlreadyAnswered), nil
	case tx.Feature() >= feature.Calls && tx.Beside(ops.Settle) != nil && succeeds(o.event):
		// Accept the response even if it is late, because the handler's effects are committed.
	case tx.Feature() >= feature.LateProblems && tx.Beside(ops.Settle) != nil && (c == nil || c.owner != ownerRun):
	case r.state == requestExpired || tx.Now() >= r.deadline:
		// The deadline's timer may not have fired yet.
		return responded(0, event.CodeDeadlineExceeded), nil
	}
	position, err := m.take(tx, o.request, &r, o.stream, o.event)
	if err != nil {
		return nil, err
	}
	return responded(position, ""), nil
}

// take appends a response to a request. The request is answered once it has all expected responses.
func (m *requestMachine) take(tx *core.Tx, p event.Position, r *request, stream, response []byte) (event.Position, error) {
	position, _, err := tx.Append(string(stream), event.ExpectAny, response)
	if err != nil || slices.Contains(r.responses, position) { // the same response again
		return position, err
	}
	m.purgeWith(tx, p, position)
	r.responses = append(r.responses, position)
	if len(r.responses) < r.gather {
		putRequest(tx, p, r)
		return position, nil
	}
	late := r.state == requestExpired
	r.state = requestAnswered
	putRequest(tx, p, r)
	if late {
		return position, nil // The request already ended when it expired.
	}
	return position, m.ended(tx, p, requestEnd{Response: position, Event: response})
}

// expire runs at the deadline of a request, and marks it as expired if it is still open. The request's outcome is then
// kept at least until the given time.
func (m *requestMachine) expire(tx *core.Tx, t timers.Timer, position event.Position, until int64) error {
	r, ok, err := getRequest(tx, position)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("%w: no request at position %d for its deadline", errRow, position)
	}
	m.timers.Set(tx, m.owner, max(until, t.Due+int64(outcomeKept)), numberKey(timerForget, uint64(position)))
	if r.state == requestOpen {
		r.state = requestExpired
		putRequest(tx, position, &r)
		return m.ended(tx, position, requestEnd{})
	}
	return nil
}

// forget deletes the stored state of a request, and lets retention delete its event.
func forget(tx *core.Tx, position event.Position) {
	tx.Delete(numberKey(kindRequest, uint64(position)))
	tx.Unpin(position, requestPin())
}

func sent(position event.Position, duplicate, replayed bool) []byte {
	body := wire.AppendUint(nil, 1, uint64(position))
	return wire.AppendMessage(nil, 7, wire.AppendBool(wire.AppendBool(body, 2, duplicate), 3, replayed))
}

func responded(position event.Position, code event.Code) []byte {
	body := wire.AppendUint(nil, 1, uint64(position))
	return wire.AppendMessage(nil, 8, wire.AppendBytes(body, 2, []byte(code)))
}
