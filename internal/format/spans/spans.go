package spans

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
)

// Recorder makes spans. Its methods never wait.
type Recorder interface {
	// Start begins a span, and returns a context in which it is current.
	Start(ctx context.Context, o Options) (context.Context, Span)
	// Current returns the context of the current span; zero: there is none.
	Current(ctx context.Context) Context
}

// Span is work that has begun.
type Span interface {
	Context() Context
	SetName(name string)
	// End ends the span. failure is the code or type of its error; empty: it has succeeded.
	End(failure string, more ...slog.Attr)
}

// Kind is the role of a span, with its number in OpenTelemetry.
type Kind int

// The kinds.
const (
	Internal Kind = 1 + iota
	Server
	Client
	Producer
	Consumer
)

// Options describe a span.
type Options struct {
	Name string
	Kind Kind
	// Parent replaces the current span as the parent, unless it is zero.
	Parent Context
	// Root begins a new trace if Parent is zero, even if a span is current.
	Root bool
	// Seed lets new traces with the same seed have the same id, if the recorder can choose ids.
	Seed string
	// Link names a span of another trace.
	Link Context
	// Age is how long ago the work began.
	Age time.Duration
	// Attributes have strings or integers as values.
	Attributes []slog.Attr
}

var recorder atomic.Pointer[Recorder]

// Use makes r the recorder of the process. It cannot be taken back, so Start is safe after On.
func Use(r Recorder) { recorder.Store(&r) }

// On reports whether the process has a recorder.
func On() bool { return recorder.Load() != nil }

// Start begins a span. Call it only if On is true.
func Start(ctx context.Context, o Options) (context.Context, Span) {
	return (*recorder.Load()).Start(ctx, o)
}

// Current returns the context of the current span; zero: there is none.
func Current(ctx context.Context) Context {
	if r := recorder.Load(); r != nil {
		return (*r).Current(ctx)
	}
	return Context{}
}

// Failure returns the code of an error for Span.End.
func Failure(err error) string {
	if err == nil {
		return ""
	}
	return string(event.CodeOf(err))
}

// Messaging returns the attributes that OpenTelemetry's conventions give to an operation on an event.
// class is create, send, receive, process or settle.
func Messaging(operation, class, eventType, id string, more ...slog.Attr) []slog.Attr {
	return append(append(make([]slog.Attr, 0, 5+len(more)),
		slog.String("messaging.system", "edri"),
		slog.String("messaging.operation.name", operation),
		slog.String("messaging.operation.type", class),
		slog.String("messaging.destination.name", eventType),
		slog.String("messaging.message.id", id),
	), more...)
}

// Delivery returns the attributes of a delivery besides those of Messaging.
func Delivery(subscription string, position event.Position, attempt int) []slog.Attr {
	attributes := []slog.Attr{slog.String("messaging.destination.subscription.name", subscription), slog.Int(Attempt, attempt)}
	if position < event.FirstUnrecorded {
		attributes = append(attributes, slog.Int64(Position, int64(position)))
	}
	return attributes
}

// Attributes that several packages set.
const (
	Attempt  = "edri.attempt"
	Position = "edri.position"
	Run      = "edri.run.id"
	Workflow = "edri.workflow.name"
)

type hostedKey struct{}

// Hosted marks the context of a member whose handler is in an SDK. The SDK makes the handler's spans.
func Hosted(ctx context.Context) context.Context { return context.WithValue(ctx, hostedKey{}, true) }

// IsHosted reports whether Hosted has marked a context.
func IsHosted(ctx context.Context) bool { return ctx.Value(hostedKey{}) != nil }
