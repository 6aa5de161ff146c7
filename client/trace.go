package client

import (
	"context"
	"log/slog"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/managers"
)

// Before the client starts a run with a trace, it asks for the cluster's feature level. levelTimeout is the timeout
// for that request. A level that is too low for traces is cached for lowLevelTime.
const (
	levelTimeout = 5 * time.Second
	lowLevelTime = time.Second
)

// tracesRuns reports whether the cluster accepts a trace context in the start of a run. An older node would refuse it.
func (c *Client) tracesRuns(ctx context.Context) bool {
	s := c.servers
	if asked := s.levelAsked.Load(); s.level.Load() < feature.Traces && (asked == nil || time.Since(*asked) > lowLevelTime) {
		brief, cancel := context.WithTimeout(ctx, levelTimeout)
		defer cancel()
		if status, err := c.Status(brief); err == nil {
			s.level.Store(status.FeatureLevel)
		}
		if ctx.Err() == nil {
			s.levelAsked.Store(new(time.Now()))
		}
	}
	return s.level.Load() >= feature.Traces
}

// injectTrace adds a trace context to the encoded operations that append events or start runs; see spans.Carry.
func (c *Client) injectTrace(ctx context.Context, encoded []byte, trace, inherited spans.Context) []byte {
	return spans.Carry(encoded, trace, inherited, func() bool { return c.tracesRuns(ctx) })
}

// commitInSpan executes a commit inside a tracing span. The span is named after the first event that the commit
// appends, or the first run that it starts.
func (c *Client) commitInSpan(ctx context.Context, encoded []byte, n int) (Result, error) {
	current := spans.Current(ctx)
	var first spans.Item
	count := 0
	for item := range spans.Items(encoded) {
		count++
		if count == 1 {
			first = item
		}
	}
	o := spans.Options{Name: "write", Kind: spans.Client}
	switch typ, id := string(first.Type), string(first.ID); {
	case count == 0 && current.IsZero():
		return c.pool.do(ctx, newCall(encoded, n)) // a trace with only this span would be useless
	case count == 0:
	case first.Op == ops.StartRun:
		o = spans.Options{Name: "start " + typ, Kind: spans.Producer, Attributes: []slog.Attr{slog.String(spans.Workflow, typ), slog.String(spans.Run, id)}}
	case count == 1:
		o = spans.Options{Name: "send " + typ, Kind: spans.Producer, Attributes: spans.Messaging("send", "send", typ, id)}
	default:
		o = spans.Options{Name: "send", Kind: spans.Producer, Attributes: spans.Messaging("send", "send", "", "", slog.Int("messaging.batch.message_count", count))}
	}
	if current.IsZero() {
		o.Parent = first.Trace
	}
	_, span := spans.Start(ctx, o)
	result, err := c.pool.do(ctx, newCall(c.injectTrace(ctx, encoded, span.Context(), spans.Context{}), n))
	span.End(spans.Failure(err))
	return result, err
}

// startSending begins the tracing span for an event that is sent outside a commit, such as a request. It adds the
// trace context to the event.
func startSending(ctx context.Context, operation string, kind spans.Kind, e *event.Event) (end func(error)) {
	o := spans.Options{Name: operation + " " + e.Type, Kind: kind, Attributes: spans.Messaging(operation, "send", e.Type, e.ID)}
	if spans.Current(ctx).IsZero() {
		o.Parent = spans.OfEvent(e)
	}
	_, span := spans.Start(ctx, o)
	span.Context().Fill(e)
	return func(err error) { span.End(spans.Failure(err)) }
}

// failure returns the error to record in a request's tracing span. That is err, or else an error that says why the
// request had no response. It is nil if the request was answered.
func (o *Outcome) failure(err error) error {
	if err == nil && len(o.Responses) == 0 {
		_, err = o.response()
	}
	return err
}

// handleInSpan calls the handler inside a tracing span. It saves the span, so that the handler's effects continue the
// same trace.
func (m *member) handleInSpan(ctx context.Context, d *delivery) managers.Settlement {
	ctx, span := spans.Start(ctx, spans.Options{
		Name: "process " + m.subscription, Kind: spans.Consumer, Parent: spans.OfEvent(&d.Event), Root: true,
		Attributes: spans.Messaging("process", "process", d.Type, d.ID, spans.Delivery(m.subscription, d.Position, d.Attempt)...),
	})
	s := m.consumer.Handle(ctx, d.Delivery)
	d.span = span
	switch {
	case s.Verb == managers.Nak && !s.Hosted.GivesBack():
		span.End("nak")
	case s.Verb == managers.Park:
		span.End("park")
	default:
		span.End("")
	}
	return s
}

// traceEffects adds the trace context of the handler's span to a delivery's encoded effects. Without a span, started
// runs inherit the delivered event's trace, as appended events do.
func (m *member) traceEffects(d *delivery, effects []byte, mayStart bool) []byte {
	if len(effects) == 0 || d.span == nil && !mayStart {
		return effects
	}
	cause := spans.OfEvent(&d.Event)
	if d.span == nil {
		return m.client.injectTrace(&d.ctx, effects, cause, spans.Context{})
	}
	return m.client.injectTrace(&d.ctx, effects, d.span.Context(), cause)
}
