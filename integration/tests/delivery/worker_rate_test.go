package delivery_test

import (
	"context"
	"fmt"
	"log/slog"
	"os/exec"
	"strconv"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/managers"
)

// BenchmarkProcessWorker measures how fast one process of examples/workers works off a backlog on
// three nodes. Each event has one appended event as its effect. The time includes the process's start.
//
//	go test ./integration/tests/delivery -run '^$' -bench ProcessWorker -benchtime 10000x
func BenchmarkProcessWorker(b *testing.B) {
	for _, p := range []managers.Process{
		{Command: []string{"python3", "../examples/workers/python/worker.py"}, Concurrency: 1},
		{Command: []string{"node", "../examples/workers/node/worker.mjs"}, Concurrency: 1},
		{Command: []string{"node", "../examples/workers/node/worker.mjs"}, Concurrency: 16},
	} {
		b.Run(fmt.Sprintf("%s/concurrency=%d", p.Command[0], p.Concurrency), func(b *testing.B) {
			if _, err := exec.LookPath(p.Command[0]); err != nil {
				b.Skip(err)
			}
			c, last := backlogOfOrders(b)
			config := managers.Config{Existing: true, Logger: slog.New(slog.DiscardHandler)}
			worker, err := managers.NewProcessWorker("billing", config, p)
			harness.Must(b, err)
			ctx, cancel := context.WithCancel(b.Context())
			ended := make(chan error, 1)
			b.ResetTimer()
			go func() {
				defer cancel()
				ended <- worker.Run(ctx, c)
			}()
			handled, err := c.WaitHandled(ctx, "billing", last)
			b.StopTimer()
			cancel()
			if end := <-ended; err != nil || len(handled.Dead) > 0 {
				b.Fatalf("wait: %v; dead letters: %v; worker: %v", err, handled.Dead, end)
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "events/s")
		})
	}
}

// backlogOfOrders starts three nodes on which b.N orders wait for the subscription billing.
func backlogOfOrders(b *testing.B) (c *client.Client, last event.Position) {
	ctx := b.Context()
	nodes, err := cluster.Start(ctx, cluster.Config{Dir: b.TempDir(), Binaries: harness.Binaries})
	harness.Must(b, err)
	b.Cleanup(func() { harness.Must(b, nodes.Close()) })
	harness.Must(b, nodes.WaitReady(ctx))
	c, err = client.New(client.Config{Servers: nodes.URLs()})
	harness.Must(b, err)
	b.Cleanup(func() { c.Close() })
	harness.Must(b, c.Subscribe(ctx, event.Subscription{Name: "billing", Stream: "orders"}, managers.Start{First: true}))
	var ops []client.Op
	for i := range b.N {
		order := event.Event{ID: strconv.Itoa(i), Source: "/shop", Type: "order.placed", Data: []byte(`{"total":7}`)}
		if ops = append(ops, client.AppendOp("orders", event.ExpectAny, order)); len(ops) == 500 || i == b.N-1 {
			done, err := c.Commit(ctx, ops...)
			harness.Must(b, err)
			last, ops = done.Position, nil
		}
	}
	return c, last
}
