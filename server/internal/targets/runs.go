package targets

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/pointer"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// maxRunDeliveries is how many deliveries a node takes at a time to start or signal runs.
const maxRunDeliveries = 256

// serveRuns is a member that commits a start or a signal with each acknowledgement.
func (t *Members) serveRuns(ctx context.Context, c managers.Cluster, s *event.Subscription) error {
	return c.Consume(ctx, s.Name, managers.Consumer{
		Member: t.Settings.NodeID, Concurrency: min(s.MaxInFlight, maxRunDeliveries), Grace: 100 * time.Millisecond,
		Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			op, err := RunOp(s.Target, &d)
			if err != nil { // another attempt would fail alike
				return managers.Settlement{Verb: managers.Park, Reason: err.Error()}
			}
			return managers.Settlement{Verb: managers.Ack, InNode: nodeconsumer.Commit(op)}
		},
	})
}

// RunOp returns the encoded start or signal for an event.
func RunOp(t *event.Target, d *managers.Delivery) ([]byte, error) {
	if len(d.Data) > 0 && (!event.IsJSONType(d.DataContentType) || event.CheckData("application/json", d.Data) != nil) {
		return nil, errors.New("the event's data is not JSON, which the input of a run must be")
	}
	id := runID(t.RunID, d)
	if id == "" {
		return nil, fmt.Errorf("the event has no run id at %s", t.RunID)
	}
	if strings.HasPrefix(t.RunID, "/") && pointer.IsCompound(d.Data, pointer.Parse(t.RunID)) {
		return nil, fmt.Errorf("the run id at %s is an object or an array: point to a string or a number in it", t.RunID)
	}
	signal := &workflows.Signal{Name: t.Signal, Input: d.Data}
	if t.StartWorkflow == "" {
		return runwire.EncodeOp(ops.SignalRun, &edriv1.SignalRun{Id: id, Signal: runwire.SignalMessage(signal)})
	}
	start := workflows.Start{ID: id, Type: t.StartWorkflow, Input: d.Data, Cause: d.EffectKey}
	if t.RunID == "" {
		start.Correlation = d.EffectKey // the id has a position, which differs if the event comes again after a restore
	} else if start.Cause != "" {
		start.Cause += "/id/" + id
	}
	if t.Signal != "" {
		start.Signal, start.Conflict, start.SameWorkflow = signal, workflows.ConflictUse, t.SameWorkflow
	}
	if c, ok := d.Extensions[event.AttrCorrelation]; ok && len(c.String()) <= event.MaxNameBytes {
		start.Correlation = c.String()
	}
	m, err := runwire.StartMessage(start)
	if err != nil {
		return nil, err
	}
	m.PassSignal = t.Signal != ""
	return runwire.EncodeOp(ops.StartRun, m)
}

// runID returns the id that an event has where a target says, empty if it has none.
func runID(where string, d *managers.Delivery) string {
	switch where {
	case "":
		return event.EffectID(d.Subscription, d.Generation, d.Position) // keys in order cost the store less than hashes
	case event.OrderByStream:
		return d.Stream
	case event.OrderBySubject:
		return d.Subject
	case event.OrderByPartitionKey:
		if key, ok := d.Extensions[event.AttrPartitionKey]; ok {
			return key.String()
		}
		return ""
	}
	id := pointer.At(d.Data, pointer.Parse(where))
	if string(id) == "null" { // else all events without an id would share one run
		return ""
	}
	return string(id)
}
