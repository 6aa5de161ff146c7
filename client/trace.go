package client

import (
	"context"
	"log/slog"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/spans"
)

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
	result, err := c.pool.do(ctx, newCall(spans.Carry(encoded, span.Context(), spans.Context{}), n))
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
