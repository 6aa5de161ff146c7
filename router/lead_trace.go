package router

import (
	"context"
	"time"

	"github.com/edri-io/edri/internal/format/spans"
)

// traceDelivery records a tracing span from the commit of an event to its delivery, if the event belongs to a trace.
func (d *dispatcher) traceDelivery(subscription string, delivery *Delivery) {
	rec := delivery.Record
	e := spans.ItemOf(rec.Event)
	if e.Trace.IsZero() {
		return
	}
	_, span := spans.Start(context.Background(), spans.Options{
		Name: "deliver " + subscription, Kind: spans.Internal, Parent: e.Trace, Age: time.Duration(d.node.Now() - rec.Stamp),
		Attributes: spans.Messaging("deliver", "receive", string(e.Type), string(e.ID), spans.Delivery(subscription, rec.Position, delivery.Attempt)...),
	})
	span.End("")
}
