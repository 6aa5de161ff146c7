package apierror

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
)

// Problem is an error as RFC 9457 has it, with the members that its code adds.
type Problem struct {
	Type   string `json:"type"` // urn:edri:error:CODE
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail,omitempty"`

	Code       event.Code         `json:"code"`
	Stream     string             `json:"stream,omitempty"`
	Expected   string             `json:"expected,omitempty"`
	Actual     string             `json:"actual,omitempty"`
	Position   string             `json:"position,omitempty"`
	Size       int64              `json:"size,omitempty"`
	Max        int64              `json:"max,omitempty"`
	First      string             `json:"first,omitempty"`
	Leader     string             `json:"leader,omitempty"`
	Violations []problemViolation `json:"violations,omitempty"`

	retryAfter time.Duration // becomes a header
}

type problemViolation struct {
	Event int        `json:"event"` // its index in the batch, from 0
	Code  event.Code `json:"code"`
	// Detail is the violation's message.
	Detail string `json:"detail,omitempty"`
}

// NewProblem returns an error in the form of the plain HTTP routes.
func NewProblem(e *event.Error) Problem {
	p := Problem{
		Type:  "urn:edri:error:" + string(e.Code),
		Title: strings.ReplaceAll(string(e.Code), "_", " "), Status: StatusOf(e.Code).http,
		Detail: e.Message, Code: e.Code, Size: e.Size, Max: e.Max, Leader: e.Leader, retryAfter: e.RetryAfter,
	}
	switch e.Code {
	case event.CodeRevisionConflict:
		p.Stream, p.Expected, p.Actual = e.Stream, e.Expected.String(), e.Actual.String()
	case event.CodeIDConflict:
		p.Position = e.Position.String()
	case event.CodeCompacted:
		p.First = e.First.String()
	}
	for _, v := range e.Violations {
		p.Violations = append(p.Violations, problemViolation{v.Op, v.Err.Code, v.Err.Message})
	}
	return p
}

// WriteProblem answers a request with a problem.
func WriteProblem(w http.ResponseWriter, p Problem) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.Header().Set(CodeHeader, string(p.Code))
	challenge(w.Header(), p.Code)
	if p.Status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", retryAfter(p.retryAfter))
	}
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p) // a caller who is gone needs no answer
}

// retryAfter returns the value of the header Retry-After: whole seconds, and at least one.
func retryAfter(wait time.Duration) string {
	return strconv.FormatInt(max(1, int64((wait+time.Second-1)/time.Second)), 10)
}

// WantsEventStream reports whether a request asks to follow the history as server-sent events.
func WantsEventStream(r *http.Request) bool {
	if r.Method != http.MethodGet || !strings.Contains(r.Header.Get("Accept"), sse.MediaType) {
		return false
	}
	follow, _ := strconv.ParseBool(r.URL.Query().Get("follow")) // getEvents refuses other words
	return follow
}

// RefuseRoute answers with a problem. An EventSource gives up for good at any status but 200. So if a
// retry may succeed, it gets a stream that ends at once, and reconnects.
func RefuseRoute(w http.ResponseWriter, r *http.Request, p Problem) {
	if p.Status != http.StatusServiceUnavailable || !WantsEventStream(r) {
		WriteProblem(w, p)
		return
	}
	sse.SetHeader(w.Header())
	w.Header().Set(CodeHeader, string(p.Code))
	_, _ = w.Write(sse.AppendGreeting(nil, sse.ID{})) // a caller who is gone needs no answer
}
