package problems

import (
	"context"
	"encoding/json"
	"errors"
	"html/template"
	"net/http"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
)

const errorPrefix = "urn:edri:error:" // before the code of an error

// statuses maps error codes to HTTP statuses. Two differ from the cluster's API: no_responder tells the
// client to retry, and id_conflict is about an idempotency key.
var statuses = map[event.Code]int{
	event.CodeInvalid:          http.StatusBadRequest,
	event.CodeNotFound:         http.StatusNotFound,
	event.CodeExists:           http.StatusConflict,
	event.CodeRevisionConflict: http.StatusConflict,
	event.CodeIDConflict:       http.StatusUnprocessableEntity,
	event.CodeCheckFailed:      http.StatusConflict,
	event.CodeAlreadyAnswered:  http.StatusConflict,
	event.CodeBroken:           http.StatusBadGateway,
	event.CodeRunEnded:         http.StatusConflict,
	event.CodeCompacted:        http.StatusGone,
	event.CodeTooLarge:         http.StatusRequestEntityTooLarge,
	event.CodeQuotaExceeded:    http.StatusTooManyRequests,
	event.CodeNoSpace:          http.StatusInsufficientStorage,
	event.CodeStaleToken:       http.StatusConflict,
	event.CodeNoResponder:      http.StatusServiceUnavailable,
	event.CodeOverloaded:       http.StatusServiceUnavailable,
	event.CodeNotLeader:        http.StatusServiceUnavailable,
	event.CodeUnavailable:      http.StatusServiceUnavailable,
	event.CodeOutcomeUnknown:   http.StatusGatewayTimeout,
	event.CodeDeadlineExceeded: http.StatusGatewayTimeout,
}

// Refusal is an error with a status of its own, which clients may read.
type Refusal struct {
	Status int
	Detail string
}

func (e Refusal) Error() string { return e.Detail }

// Problem is an error as RFC 9457 has it.
type Problem struct {
	Type   string            `json:"type,omitempty"`
	Title  string            `json:"title"`
	Status int               `json:"status"`
	Detail string            `json:"detail,omitempty"`
	Errors eventdata.Invalid `json:"errors,omitempty"`

	Body []byte `json:"-"` // a handler's own problem, with members that are not known here
}

// Of returns the part of an error that a client may know. The rest is for the log.
func Of(err error) Problem {
	var own Refusal
	var fields eventdata.Invalid
	var answered *client.Problem
	switch {
	case errors.As(err, &own):
		return newProblem(own.Status, own.Detail)
	case errors.As(err, &fields):
		return Problem{Type: errorPrefix + string(event.CodeInvalid), Title: "invalid", Status: http.StatusUnprocessableEntity, Detail: fields.Error(), Errors: fields}
	case errors.As(err, &answered):
		return OfHandler(answered)
	}
	code := event.CodeOf(err)
	if code == event.CodeDeadlineExceeded || errors.Is(err, context.DeadlineExceeded) {
		return Problem{
			Type: errorPrefix + string(event.CodeOutcomeUnknown), Title: "outcome unknown", Status: http.StatusGatewayTimeout,
			Detail: "there was no answer in time; the request may still take effect",
		}
	}
	status, known := statuses[code]
	if !known {
		return newProblem(http.StatusInternalServerError, "")
	}
	p := Problem{Type: errorPrefix + string(code), Title: strings.ReplaceAll(string(code), "_", " "), Status: status}
	switch {
	case code == event.CodeIDConflict:
		p.Detail = "the idempotency key was used with other data; use a new key for a new request"
	case status < http.StatusInternalServerError:
		p.Detail = event.AsError(err).Message
	}
	return p
}

func newProblem(status int, detail string) Problem {
	return Problem{Title: strings.ToLower(http.StatusText(status)), Status: status, Detail: detail}
}

// OfHandler is the problem with which a handler has answered a request.
func OfHandler(a *client.Problem) Problem {
	p := Problem{Type: a.Type, Title: a.Title, Status: a.Status, Detail: a.Detail, Body: a.Response.Data}
	if p.Status < 400 || p.Status > 599 {
		p.Status = http.StatusInternalServerError
	}
	if a.Type == event.ProblemGivenUp {
		p.Detail, p.Body = "", nil // it tells why the handlers have failed
	}
	if p.Title == "" {
		p.Title = strings.ToLower(http.StatusText(p.Status))
	}
	var members struct {
		Errors eventdata.Invalid `json:"errors"`
	}
	_ = json.Unmarshal(p.Body, &members) // it may have others of its own
	p.Errors = members.Errors
	return p
}

var problemPage = template.Must(template.New("problem").Parse(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>{{.Title}}</title>
<style>:root{color-scheme:light dark;font:1.1rem/1.5 system-ui,sans-serif}body{max-width:34rem;margin:15vh auto;padding:0 1rem}h1::first-letter,p::first-letter{text-transform:uppercase}</style>
<h1>{{.Title}}</h1>
{{with .Detail}}<p>{{.}}</p>{{end}}
`))

// SetHeaders forbids caching, and says when to retry if a retry may help.
func (p Problem) SetHeaders(h http.Header) {
	h.Set("Cache-Control", "no-store")
	if (p.Status == http.StatusServiceUnavailable || p.Status == http.StatusTooManyRequests) && h.Get("Retry-After") == "" {
		h.Set("Retry-After", strconv.Itoa(1))
	}
}

// Write sends the problem, as a page if the client prefers one.
func (p Problem) Write(w http.ResponseWriter, html bool) {
	h := w.Header()
	p.SetHeaders(h)
	if html {
		h.Set("Content-Type", headers.ContentHTML)
		headers.WriteStatus(w, p.Status)
		_ = problemPage.Execute(w, p) // fails only if the client has left
		return
	}
	body := p.Body
	if !json.Valid(body) {
		body = eventdata.JSON(p)
	}
	h.Set("Content-Type", headers.ContentProblem)
	headers.WriteStatus(w, p.Status)
	_, _ = w.Write(append(body, '\n')) // fails only if the client has left
}

// MayPass reports whether the same request can succeed later.
func (p Problem) MayPass() bool {
	return p.Status > http.StatusInternalServerError || p.Status == http.StatusTooManyRequests
}

// IsClientError reports whether the request is at fault, so that it would fail again.
func (p Problem) IsClientError() bool {
	return p.Status < http.StatusInternalServerError && !p.MayPass()
}
