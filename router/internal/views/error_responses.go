package views

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// CloseAttempt encodes the operation close_attempt, which answers a retried request whose work must not be done again.
// It returns nil if handlers may get the request. The current time must come from the cluster's clock.
func CloseAttempt(v *core.View, p event.Position, now int64) ([]byte, error) {
	c, err := rows.ViewCall(v, p)
	if c == nil || err != nil || !c.IsClosed(now) {
		return nil, err
	}
	detail := fmt.Sprintf("cluster %s may have done the work more than 30 days ago; check there, then reset the run to send it again", c.Holder)
	if c.Response != 0 {
		rec, err := v.Journal().Get(c.Response)
		if event.CodeOf(err) != event.CodeCompacted {
			return routerop.EncodeAnswer(p, 0, rec.Event), err
		}
		detail = ResponseGone(c.Answered).Message
	}
	e := ResponseTo(&event.Header{ID: []byte(c.Hash.String())}, AnswerID(0, 0, p), goneType, GoneProblem(detail))
	return routerop.EncodeAnswer(p, 0, event.AppendEvent(nil, &e)), nil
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

// AnswerID returns the event id for an error response that the router itself gives to the request at p.
func AnswerID(id, generation uint64, p event.Position) string {
	return fmt.Sprintf("%d/%d/%d", id, generation, p)
}

// ResponseTo builds the router's own error response to a request. The data must be an application/problem+json
// document.
func ResponseTo(h *event.Header, id, typ string, data []byte) event.Event {
	correlation := h.Correlation
	if correlation == nil {
		correlation = h.ID
	}
	return event.Event{
		ID: id, Source: rows.DeadSource, Type: typ,
		DataContentType: "application/problem+json", Data: data,
		Extensions: map[string]event.Value{
			event.AttrKind:        event.String(event.KindResponse),
			event.AttrCorrelation: event.String(string(correlation)),
			event.AttrCausation:   event.String(string(h.ID)),
		},
	}
}
