package main

import (
	"context"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/sample"
)

// An order has ordersSteps events in a stream of its own. Orders come in blocks: the next
// step of each order of a block is one commit, and the events of one correlation id are of
// as many streams. The last event of each commit is of a type that only its block has.
//
//	commit 0    order/B000 step 0 | order/B001 step 0 | … | order/B999, bench.audit.B
//	commit 1    order/B000 step 1 | …
const (
	orderSteps   = 10
	blockOrders  = 1000
	blockEvents  = orderSteps * blockOrders
	orderFillers = 8
	orderBytes   = 256 // of data
)

func orderStream(block, order int) string  { return fmt.Sprintf("order/%d%03d", block, order) }
func checkoutName(block, order int) string { return fmt.Sprintf("checkout/%d%03d", block, order) }
func auditType(block int) string           { return fmt.Sprintf("bench.audit.%d", block) }

// fillOrders appends blocks first to last-1.
func fillOrders(ctx context.Context, urls []string, first, last int) error {
	c, err := client.New(client.Config{Servers: urls})
	if err != nil {
		return err
	}
	defer c.Close()
	return eachBy(orderFillers, last-first, func(n int64) error {
		for step := range orderSteps {
			if _, err := c.Commit(ctx, orderOps(first+int(n)-1, step)...); err != nil {
				return fmt.Errorf("append orders: %w", err)
			}
		}
		return nil
	})
}

// orderOps appends a step of each order of a block.
func orderOps(block, step int) []client.Op {
	ops := make([]client.Op, blockOrders)
	for order := range ops {
		stream := orderStream(block, order)
		e := event.Event{
			ID: fmt.Sprintf("%s/%d", stream, step), Source: "/edri/bench/orders", Type: fmt.Sprintf("bench.order.%d", step),
			Extensions: map[string]event.Value{event.AttrCorrelation: event.String(checkoutName(block, (order+step)%blockOrders))},
			Data:       sample.Order(orderBytes),
		}
		if order == blockOrders-1 {
			e.Type = auditType(block)
		}
		ops[order] = client.AppendOp(stream, event.ExpectAny, e)
	}
	return ops
}

// queryKinds are the attributes by which old events are read.
var queryKinds = []string{"stream", "correlation", "type"}

// orderQuery asks for all events with a name, of which there are orderSteps.
type orderQuery struct {
	kind  string
	query client.Query
}

// sampled returns queries of each kind in turn, for events among the first so many.
func sampled(events int) []orderQuery {
	blocks := events / blockEvents
	var queries []orderQuery
	for i := range queriesOfKind {
		block, order := i*blocks/queriesOfKind, i*97%blockOrders
		queries = append(queries,
			orderQuery{"stream", client.Query{Stream: orderStream(block, order)}},
			orderQuery{"correlation", client.Query{Correlation: checkoutName(block, order)}},
			orderQuery{"type", client.Query{Type: auditType(block)}})
	}
	return queries
}

func (q *orderQuery) run(ctx context.Context, c *client.Client) error {
	found := 0
	for _, err := range c.Read(ctx, q.query) {
		if err != nil {
			return fmt.Errorf("read by %s: %w", q.kind, err)
		}
		found++
	}
	if found != orderSteps {
		return fmt.Errorf("read by %s: %d events, want %d", q.kind, found, orderSteps)
	}
	return nil
}
