package connector

import (
	"context"
	"log/slog"
	"time"

	"github.com/edri-io/edri/internal/format/spans"
)

// inSpans starts a tracing span for each traced event of a batch. The span begins at the event's commit in the other
// cluster. The returned function ends the spans, and then calls the given callback.
func (r *receiver) inSpans(ctx context.Context, b *batch, done func(error)) func(error) {
	var open []spans.Span
	for entry := range b.entries() {
		e := spans.ItemOf(entry.event)
		if e.Trace.IsZero() {
			continue
		}
		_, span := spans.Start(ctx, spans.Options{
			Name: "link " + r.link, Kind: spans.Consumer, Parent: e.Trace, Age: time.Since(time.Unix(0, entry.stamp)),
			Attributes: spans.Messaging("link", "process", string(e.Type), string(e.ID), slog.String("edri.link.name", r.link)),
		})
		open = append(open, span)
	}
	return func(err error) {
		for _, span := range open {
			span.End(spans.Failure(err))
		}
		done(err)
	}
}
