package workflows

import (
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/attempt"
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

// Output adds an item, such as a token of a language model, to the output of the step's run. Clients can read
// the item while the step is still running. The item is encoded as JSON, and may have 256 KiB.
//
// Items are sent in the background, and Output waits only if the cluster falls behind. If an item cannot be
// encoded or stored, the attempt fails even if the step ignores the error. Output is safe for concurrent use.
func Output(ctx context.Context, item any) error { return attempt.Output(ctx, item) }
