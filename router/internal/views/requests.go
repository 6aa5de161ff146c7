package views

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/rows"
)

// RequestState says whether a request is open, answered or expired.
type RequestState byte

// These are the states of a request. An open request still waits for responses. The values match
// edri.v1.RequestOutcome.State.
const (
	RequestOpen     RequestState = rows.RequestOpen
	RequestAnswered RequestState = rows.RequestAnswered // all responses are there
	RequestExpired  RequestState = rows.RequestExpired  // the deadline passed before all responses arrived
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

	Claims   rows.Claims // the linked clusters that have claimed or declined the request
	Attempts *rows.Call  // the request's attempts, or nil if its retries are not tracked
}

// RequestOf returns the request at a position. The second result is false if there is none, or if its outcome is no
// longer kept. Request.Call may be set even then. An open request may already be past its deadline.
func RequestOf(v *core.View, position event.Position) (q Request, known bool, err error) {
	if q.Attempts, err = rows.ViewCall(v, position); err != nil {
		return q, false, err
	}
	if q.Attempts != nil {
		q.Call = q.Attempts.Hash
	}
	r, known, err := rows.ViewRequest(v, position)
	q.State, q.Deadline, q.Gather = RequestState(r.State), r.Deadline, r.Gather
	q.Responses, q.Sender, q.Claims = r.Responses, r.Sender, r.Claims
	return q, known, err
}

// SentBefore checks whether a principal has already used the idempotency key of a request, which is given as an encoded
// edri.v1.SendRequest. It returns the position of the earlier request, or 0 if there is none.
func SentBefore(v *core.View, principal string, send []byte) (event.Position, error) {
	return requests.SentBefore(v, principal, send)
}

// NoRequest returns the error for a request that is unknown, or that the caller may not see.
func NoRequest(p event.Position) error {
	return event.Errorf(event.CodeNotFound, "there is no request at position %d, or its outcome is no longer known", p)
}
