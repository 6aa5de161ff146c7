package router

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

// succeeds reports whether an encoded response is a success. Errors have the type application/problem+json.
func succeeds(response []byte) bool {
	h, err := event.ScanHeader(response)
	return err == nil && !bytes.HasPrefix(h.DataContentType, []byte("application/problem+json"))
}

// checkOnlyAnswer refuses an acknowledgement whose commit would do the work of a request a second time.
//
// The commit also contains a response, but it is the acknowledgement that must fail. The member then drops the delivery
// without reporting a failure.
func checkOnlyAnswer(tx *core.Tx, o *settleOp, generation uint64) error {
	body := tx.Beside(ops.Respond)
	if body == nil || tx.Feature() < feature.Calls {
		return nil
	}
	response, err := decodeRespond(body)
	if err != nil {
		return fmt.Errorf("%w: respond: %v", core.ErrUndecodable, err)
	}
	if response.request != o.position {
		return nil
	}
	c, err := getCall(tx, o.position)
	if err != nil {
		return err
	}
	if err := checkUnclaimed(tx, o, c); err != nil {
		return err
	}
	switch {
	case c == nil || c.first == c.last || c.answered == o.position:
		return nil
	case c.answered != 0:
		return alreadyAcked(o.position, c.response)
	case !succeeds(response.event):
		return nil
	}
	attempts, err := c.attempts(tx.Get, recentAttempts)
	tx.Note(noteSuperseded{generation, slices.DeleteFunc(attempts, func(p event.Position) bool { return p == o.position })})
	return err
}

// checkUnclaimed refuses a local handler's response if a linked cluster has reserved the request for itself. The record
// of the request's attempts (c) may be nil.
func checkUnclaimed(tx *core.Tx, o *settleOp, c *call) error {
	r, _, err := getRequest(tx, o.position)
	if c != nil {
		r.holder = c.holder
	}
	if err != nil || r.holder.IsZero() || r.gather > 1 {
		return err
	}
	s, err := ownSubscription(tx, o.name)
	if err != nil || s.linked {
		return err
	}
	return staleToken("cluster %s has claimed request %d", r.holder, o.position)
}

// answerCall appends the successful response to a request that may have several attempts. The attempt that is still
// waiting gets this response too.
func (m *requestMachine) answerCall(tx *core.Tx, c *call, o respondOp) (event.Position, error) {
	position, _, err := tx.Append(string(o.stream), event.ExpectAny, o.event)
	if err != nil {
		return 0, err
	}
	c.answered, c.response = o.request, position
	putCall(tx, c)
	m.purgeWith(tx, o.request, position)
	for _, p := range slices.Compact([]event.Position{c.first, o.request, c.last}) {
		if err := m.share(tx, p, requestEnd{Response: position, Event: o.event}); err != nil {
			return 0, err
		}
	}
	return position, nil
}

// share gives one attempt of a request the response that all its attempts share. It does nothing if that attempt is
// already answered.
func (m *requestMachine) share(tx *core.Tx, attempt event.Position, end requestEnd) error {
	r, ok, err := getRequest(tx, attempt)
	if !ok || err != nil || r.state == requestAnswered {
		return err
	}
	wasOpen := r.state == requestOpen
	r.state, r.responses = requestAnswered, []event.Position{end.Response}
	putRequest(tx, attempt, &r)
	if !wasOpen {
		return nil
	}
	return m.ended(tx, attempt, end)
}

// closeAttempt executes the operation close_attempt. With it, the leader itself answers a retried request whose work
// must not be done again. Repeating the operation changes nothing.
func (m *requestMachine) closeAttempt(tx *core.Tx, o answerOp) ([]byte, error) {
	c, err := getCall(tx, o.request)
	switch {
	case c == nil || err != nil:
		return nil, err
	case c.response == 0:
		return nil, m.answerUnclaimed(tx, o)
	}
	return nil, m.share(tx, o.request, requestEnd{Response: c.response, Event: o.event})
}

// CloseAttempt encodes the operation close_attempt, which answers a retried request whose work must not be done again.
// It returns nil if handlers may get the request. The current time must come from the cluster's clock.
func CloseAttempt(v *core.View, p event.Position, now int64) ([]byte, error) {
	c, err := viewCall(v, p)
	if c == nil || err != nil || !c.isClosed(now) {
		return nil, err
	}
	detail := fmt.Sprintf("cluster %s may have done the work more than 30 days ago; check there, then reset the run to send it again", c.holder)
	if c.response != 0 {
		rec, err := v.Journal().Get(c.response)
		if event.CodeOf(err) != event.CodeCompacted {
			return encodeAnswer(p, 0, rec.Event), err
		}
		detail = ResponseGone(c.answered).Message
	}
	e := responseTo(&event.Header{ID: []byte(c.hash.String())}, answerID(0, 0, p), goneType, GoneProblem(detail))
	return encodeAnswer(p, 0, event.AppendEvent(nil, &e)), nil
}

// goneType is the event type of the error response that a caller gets if its request's outcome is no longer known.
const goneType = "edri.request.gone"

// ResponseGone returns the error for a request that was answered, but whose response has since been deleted.
func ResponseGone(request event.Position) *event.Error {
	return event.Errorf(event.CodeCompacted,
		"request %d was answered, but a purge or retention has deleted the response; a new request would repeat the work", request)
}

// GoneProblem returns the JSON body of the error response which says that a request's outcome is no longer known.
func GoneProblem(detail string) []byte {
	data := []byte(`{"type":"` + event.ProblemGone + `","title":"the request's outcome is gone","status":410,"detail":`)
	return append(event.AppendQuoted(data, detail), '}')
}

// answerID returns the event id for an error response that the router itself gives to the request at p.
func answerID(id, generation uint64, p event.Position) string {
	return fmt.Sprintf("%d/%d/%d", id, generation, p)
}

// responseTo builds the router's own error response to a request. The data must be an application/problem+json
// document.
func responseTo(h *event.Header, id, typ string, data []byte) event.Event {
	correlation := h.Correlation
	if correlation == nil {
		correlation = h.ID
	}
	return event.Event{
		ID: id, Source: deadSource, Type: typ,
		DataContentType: "application/problem+json", Data: data,
		Extensions: map[string]event.Value{
			event.AttrKind:        event.String(event.KindResponse),
			event.AttrCorrelation: event.String(string(correlation)),
			event.AttrCausation:   event.String(string(h.ID)),
		},
	}
}
