package workflows

import (
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// OutputPart is one piece of the live output that a run's steps write with Output. A reader builds one list of
// items for each call of a step, and applies each part to that list.
type OutputPart = run.OutputPart

// OutputAppender is a Cluster that can store output. Packages client and workflowstest implement it.
type OutputAppender interface {
	// AppendOutput appends an event to a stream, once.
	AppendOutput(ctx context.Context, stream string, e event.Event) error
}

// OutputStream returns the stream of a run's output.
func OutputStream(id string) string { return run.OutputStream(id) }
