package traces

import (
	"context"
	"log/slog"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/spans"
)

// recorder makes edri's spans with a tracer.
type recorder struct{ tracer trace.Tracer }

var _ spans.Recorder = recorder{}

// Start implements spans.Recorder.
func (r recorder) Start(ctx context.Context, o spans.Options) (context.Context, spans.Span) {
	options := append(make([]trace.SpanStartOption, 0, 5), trace.WithSpanKind(trace.SpanKind(o.Kind)), trace.WithAttributes(convert(o.Attributes)...))
	if parent := decode(o.Parent); parent.IsValid() {
		ctx = trace.ContextWithRemoteSpanContext(ctx, parent)
	} else if o.Root {
		options = append(options, trace.WithNewRoot())
		if o.Seed != "" {
			ctx = context.WithValue(ctx, seedKey{}, o.Seed)
		}
	}
	if link := decode(o.Link); link.IsValid() {
		options = append(options, trace.WithLinks(trace.Link{SpanContext: link}))
	}
	if o.Age > 0 {
		options = append(options, trace.WithTimestamp(time.Now().Add(-o.Age)))
	}
	ctx, s := r.tracer.Start(ctx, o.Name, options...)
	return ctx, span{s}
}

// Current implements spans.Recorder.
func (recorder) Current(ctx context.Context) spans.Context {
	return encode(trace.SpanContextFromContext(ctx))
}

type span struct{ trace.Span }

// Context implements spans.Span.
func (s span) Context() spans.Context { return encode(s.SpanContext()) }

// End implements spans.Span.
func (s span) End(failure string, more ...slog.Attr) {
	if len(more) > 0 {
		s.SetAttributes(convert(more)...)
	}
	if failure != "" {
		s.SetAttributes(attribute.String("error.type", failure))
		s.SetStatus(codes.Error, failure)
	}
	s.Span.End()
}

func convert(attributes []slog.Attr) []attribute.KeyValue {
	converted := make([]attribute.KeyValue, 0, len(attributes))
	for _, a := range attributes {
		if a.Value.Kind() == slog.KindInt64 {
			converted = append(converted, attribute.Int64(a.Key, a.Value.Int64()))
		} else if text := a.Value.String(); text != "" {
			converted = append(converted, attribute.String(a.Key, text))
		}
	}
	return converted
}

func encode(c trace.SpanContext) spans.Context {
	if !c.IsValid() {
		return spans.Context{}
	}
	return spans.Parse("00-"+c.TraceID().String()+"-"+c.SpanID().String()+"-"+c.TraceFlags().String(), c.TraceState().String())
}

func decode(c spans.Context) trace.SpanContext {
	if c.IsZero() {
		return trace.SpanContext{}
	}
	return trace.SpanContextFromContext(propagation.TraceContext{}.Extract(context.Background(), carrier(c)))
}

// carrier lets the propagator read a context.
type carrier spans.Context

// Get implements propagation.TextMapCarrier.
func (c carrier) Get(key string) string {
	if key == event.AttrTraceParent {
		return c.Parent
	}
	return c.State
}

// Set implements propagation.TextMapCarrier.
func (carrier) Set(string, string) {}

// Keys implements propagation.TextMapCarrier.
func (carrier) Keys() []string { return []string{event.AttrTraceParent, event.AttrTraceState} }
