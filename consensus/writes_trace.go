package consensus

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/spans"
)

// inSpans starts an OpenTelemetry span for each trace that a commit takes part in. It returns a callback that ends a
// commit's spans and then calls the done callback.
func inSpans(ctx context.Context, commits [][]byte, done Done) Done {
	var open [][]spans.Span // the open spans of each commit
	for i, commit := range commits {
		var last spans.Context
		for item := range spans.Items(commit) {
			if item.Trace.IsZero() || item.Trace.SameTrace(last) {
				continue
			}
			if open == nil {
				open = make([][]spans.Span, len(commits))
			}
			last = item.Trace
			_, span := spans.Start(ctx, spans.Options{Name: "commit", Kind: spans.Server, Parent: last})
			open[i] = append(open[i], span)
		}
	}
	if open == nil {
		return done
	}
	return func(i int, result []byte, err *event.Error) {
		failed := err
		if failed == nil && len(open[i]) > 0 {
			failed, _ = core.DecodeResultError(result) // the caller reports a result that is malformed
		}
		var failure string
		if failed != nil {
			failure = string(failed.Code)
		}
		for _, span := range open[i] {
			span.End(failure)
		}
		done(i, result, err)
	}
}
