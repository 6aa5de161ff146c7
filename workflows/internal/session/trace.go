package session

import (
	"log/slog"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/workflows/internal/attempt"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// A run may wait for a month and move between workers, but a tracing span is exported only when it ends. So
// a run has a span for each period in which one worker works on it. The period begins with a new commit or
// a step's attempt, which a replay never makes. It ends when no step is under way.

// runTrace is the trace of a run in a worker.
type runTrace struct {
	// origin is the trace of the history's first event.
	origin spans.Context
	// This is the first span that this worker made for the run. If the run has no parent span, later spans use this
	// span as their parent.
	first spans.Context
	span  spans.Span // the span of the current period of work, or nil
}

// Trace returns the trace context for the run's new work, and starts a span if none is open. If tracing is
// off, it returns the trace context of the run's start.
func (r *heldRun) Trace() spans.Context {
	t := r.trace
	if t == nil {
		return spans.Context{}
	}
	if t.span != nil {
		return t.span.Context()
	}
	if !spans.On() {
		return t.origin
	}
	o := spans.Options{Name: "run " + r.run.Type, Kind: spans.Consumer, Parent: t.origin, Root: true, Attributes: attempt.SpanAttributes(&r.run)}
	if m := r.driver.Machine(); m != nil {
		o.Seed = r.run.ID + "/" + m.Started().Seed
		if m.Started().Continues != "" { // start a new trace, or runs that continue as new would make an endless trace
			o.Parent, o.Link = spans.Context{}, t.origin
		}
	}
	if o.Parent.IsZero() {
		o.Parent = t.first
	}
	_, t.span = spans.Start(r.session.base, o)
	if t.first.IsZero() {
		t.first = t.span.Context()
	}
	return t.span.Context()
}

// learnTrace takes the trace from the first event of the history.
func (r *heldRun) learnTrace(e *event.Event) {
	if r.trace != nil || e.Type != run.HistoryPrefix+run.KindStarted {
		return
	}
	if origin := spans.OfEvent(e); spans.On() || !origin.IsZero() {
		r.trace = &runTrace{origin: origin}
	}
}

// endPeriod ends the run's tracing span, if it has one. The argument is the commit that has ended or blocked the
// run, or nil.
func (r *heldRun) endPeriod(committed *run.Advance) {
	if r.trace == nil || r.trace.span == nil {
		return
	}
	status, failure := run.Running, ""
	switch {
	case committed == nil:
	case machine.EndOf(committed) == nil:
		failure = committed.Block.Reason
	default:
		end := machine.EndOf(committed)
		if status = end.Status; status == run.Failed && end.Err != nil {
			failure = end.Err.Type
		}
	}
	r.trace.span.End(failure, slog.String("edri.run.status", string(status)))
	r.trace.span = nil
}

// traceAdvance adds the run's trace context to a new commit, and to the events that the workflow's code sends in it.
func (r *heldRun) traceAdvance(a *run.Advance) {
	trace := r.Trace()
	if trace.IsZero() {
		return
	}
	a.TraceParent, a.TraceState = trace.Parent, trace.State
	for i := range a.Records {
		switch c := a.Records[i].Do.(type) {
		case run.SendRequest:
			trace.Fill(&c.Event)
			a.Records[i].Do = c
		case run.Send:
			if c.Later != nil {
				trace.Fill(&c.Later.Event)
			}
		}
	}
}
