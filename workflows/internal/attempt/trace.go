package attempt

import (
	"context"
	"log/slog"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/spans"
)

// SpanAttributes returns the attributes of the spans about a run.
func SpanAttributes(of *run.Run, more ...slog.Attr) []slog.Attr {
	return append(more, slog.String(spans.Workflow, of.Type), slog.Int("edri.workflow.version", int(of.Version)), slog.String(spans.Run, of.ID))
}

// startSpan begins the tracing span of a step's attempt. The step's effects get this span as their trace context.
func (a *attempt) startSpan(ctx context.Context) (context.Context, spans.Span) {
	ctx, span := spans.Start(ctx, spans.Options{
		Name: "step " + a.Call.Name, Kind: spans.Internal, Parent: a.trace, Root: true, Age: a.age,
		Attributes: SpanAttributes(a.run, slog.String("edri.step.name", a.Call.Name), slog.Int(spans.Attempt, a.Attempt)),
	})
	a.trace = span.Context()
	return ctx, span
}

// endSpan ends the tracing span of a step's attempt.
func (a *attempt) endSpan(span spans.Span, err error) {
	if err == nil {
		span.End("")
	} else if failure := a.failure(err); failure != nil {
		span.End(failure.Type)
	} else {
		span.End("interrupted")
	}
}
