package machine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
)

// DefaultRequestTimeout is the default of RequestOptions.Timeout.
const DefaultRequestTimeout = 30 * time.Second

// ErrorProblem is the error type of a request that was answered with an error response, called a problem in
// RFC 9457. If the problem has its own type, the error has that type instead. Details holds the problem.
const ErrorProblem = "edri.problem"

// maxRequestErrorBytes limits FailedRequest.Error. The history has the whole response.
const maxRequestErrorBytes = 1 << 10

// RequestOptions say how a request is made.
type RequestOptions struct {
	// Stream is the stream to which the requests are appended. The default is their subject, or else their source.
	Stream  string
	Subject string // the subject attribute of the request
	// Timeout is how long each attempt may take, the wait for a worker included; 0: 30 s. A timeout
	// of less than 1 ms or more than 30 days fails with ErrorInvalid.
	Timeout time.Duration
	// Retry sends a new request after a timeout or a temporary error response (status 408, 425, 429, or 500
	// and above). Retry.Exhausted is ignored.
	Retry Retry
}

// requestCall has the type, options and data of a request that a workflow has started.
type requestCall struct {
	typ     string
	options RequestOptions
	data    json.RawMessage
}

// send adds the record and the command that make the cluster send the current attempt of a request.
func (m *Machine) send(o *Op) {
	r := o.request
	e := event.Event{
		ID:         fmt.Sprintf("%d/%d/%d", m.run.Number, o.seq, o.attempt),
		Source:     run.SourceOf(m.def.Name),
		Type:       r.typ,
		Subject:    r.options.Subject,
		Extensions: map[string]event.Value{event.AttrKind: event.String(event.KindRequest)},
	}
	if m.run.Correlation != "" {
		e.Extensions[event.AttrCorrelation] = event.String(m.run.Correlation)
	}
	if r.data != nil {
		e.Data, e.DataContentType = r.data, "application/json"
	}
	stream := cmp.Or(r.options.Stream, e.Subject, e.Source)
	err := e.Validate()
	if err == nil {
		err = event.CheckStream("stream of a request", stream)
	}
	if err == nil {
		err = event.CheckUnreserved(stream, e.Type)
	}
	if err != nil {
		o.resolve(nil, run.Refusal(err))
		return
	}
	data := run.MustMarshal(run.RequestRecord{Seq: o.seq, Name: r.typ, Attempt: o.attempt, Timeout: r.options.Timeout.String(), Compensation: o.compensates()})
	m.recorder.emitOpen(o, run.KindRequestSent, data, run.SendRequest{Seq: o.seq, Stream: r.options.Stream, Event: e, Timeout: r.options.Timeout})
}

func (m *Machine) applyExpired(in input, seq uint64) {
	if o := m.recorder.find(in, seq, opRequest); o != nil && o.state == opAsked {
		o.inDoubt = true
		m.failRequest(o, NewTimeout("request", nil))
	}
}

func (m *Machine) applyResponse(in input, r run.ResponseReceived) {
	o := m.recorder.find(in, r.Seq, opRequest)
	if o == nil || o.state != opAsked {
		return
	}
	e, err := event.DecodeJSON(r.Response)
	if err != nil {
		o.resolve(nil, run.Invalid("response to %s: %v", o.name, err))
		return
	}
	if strings.HasPrefix(e.DataContentType, "application/problem+json") {
		m.failRequest(o, problemOf(e.Data))
		return
	}
	o.resolve(e.Data, nil)
}

// problemOf converts a problem response (RFC 9457) to an error.
func problemOf(data []byte) *run.Error {
	var p struct {
		Type, Title, Detail string
		Status              int
	}
	e := &run.Error{Type: ErrorProblem, Message: "a problem that is no JSON", Details: run.MustMarshal(string(data))}
	if err := json.Unmarshal(data, &p); err != nil {
		return e
	}
	// Encode the details as a history stores them, so that limits apply to their real size. An escaped character
	// takes six bytes.
	e.Details, e.Message = run.MustMarshal(json.RawMessage(data)), p.Title
	if p.Type != "" && p.Type != "about:blank" {
		e.Type = p.Type
	}
	if p.Detail != "" {
		e.Message = strings.TrimPrefix(p.Title+": "+p.Detail, ": ")
	}
	passes := p.Status == 408 || p.Status == 425 || p.Status == 429 || p.Status >= 500 || p.Status == 0
	e.Final = !passes
	return e
}

// failRequest sets the timer for a request's next attempt, or fails the request if it cannot be retried.
func (m *Machine) failRequest(o *Op, err *run.Error) {
	wait, again := o.request.options.Retry.again(o.attempt, err, func() float64 { return m.seeds.jitter(o) })
	if !again || m.isLong() {
		m.oversize.noteOversize(o, err)
		o.resolve(nil, err)
		return
	}
	o.leaveAsked(opBackoff)
	o.hasFailed = true
	failed := &run.FailedRequest{Name: o.name, Attempt: o.attempt, Error: errortext.Cut(err.Error(), maxRequestErrorBytes)}
	m.recorder.emitOpen(o, run.KindTimerSet, run.MustMarshal(run.TimerRecord{Seq: o.seq, For: wait.String(), Failed: failed}), run.SetTimer{Seq: o.seq, After: wait})
}

// StartRequest implements workflows.Request.Start.
func StartRequest(ctx Context, typ string, options RequestOptions, in any) *Op {
	m := ctx.s.m
	m.enterChanging()
	o := m.open(ctx.s, opRequest, typ)
	if o.done {
		return o
	}
	data, err := m.values.encodeSent("data of request "+typ, in, lossless.OwnType)
	timeout := cmp.Or(options.Timeout, DefaultRequestTimeout)
	options.Timeout = min(max(run.MinRequestTimeout, timeout), run.MaxRequestTimeout)
	if err == nil && options.Timeout != timeout && !m.replay.recorded(run.KindRequestSent, o.seq) {
		err = run.Invalid("request %s: a timeout of %v is not within 1 ms and 30 days", typ, timeout)
	}
	if err != nil {
		o.resolve(nil, err)
		return o
	}
	o.request = &requestCall{typ, options, data}
	m.calls.identify(o, data, options.Stream, options.Subject)
	o.attempt = 1
	m.send(o)
	return o
}
