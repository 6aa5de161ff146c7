package consumer

import (
	"context"

	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/managers"
)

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
	case s.Verb == managers.Nak && !s.InNode.GivesBack():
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
		return spans.Carry(effects, cause, spans.Context{})
	}
	return spans.Carry(effects, d.span.Context(), cause)
}
