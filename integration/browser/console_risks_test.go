package browser

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// refundingShop has a workflow that charges, and refunds if it cannot ship.
type refundingShop struct {
	ships   atomic.Bool
	charges atomic.Int32
}

func (s *refundingShop) workflow() *workflows.Function[int, int] {
	charge := workflows.NewStep("charge", func(context.Context, int) (int, error) { return int(s.charges.Add(1)), nil })
	refund := workflows.NewStep("refund", func(context.Context, int) (int, error) { return 0, nil })
	ship := workflows.NewStep("ship", func(context.Context, int) (int, error) {
		if s.ships.Load() {
			return 0, nil
		}
		return 0, workflows.Final(errors.New("the carrier answers 503"))
	})
	return workflows.Define("order", 1, func(ctx workflows.Context, n int) (int, error) {
		if _, err := charge.Do(ctx, n); err != nil {
			return 0, err
		}
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := refund.Do(ctx, n)
			return err
		})
		return ship.Do(ctx, n)
	})
}

func TestRetryAllAsksBeforeItChargesAgain(t *testing.T) {
	t.Parallel()
	tab := openConsole(t, "")
	c := startConsoleCluster(t)
	tab.serve(c.leader(t).URL())
	var shop refundingShop
	order := shop.workflow()
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, order)
	must(t, err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), c.client) })
	t.Cleanup(worker.Wait)

	const orders = 3
	allEnd := func(status workflows.Status, charges int32) {
		t.Helper()
		for n := range orders {
			if run, err := c.client.WaitRun(t.Context(), client.RunID{ID: fmt.Sprint("order-", n)}); run.Status != status {
				t.Fatalf("order %d is %s, want %s (%v)", n, run.Status, status, err)
			}
		}
		if got := shop.charges.Load(); got != charges {
			t.Fatalf("%d charges, want %d", got, charges)
		}
	}
	for n := range orders {
		_, err := order.Start(t.Context(), c.client, n, workflows.StartOptions{ID: fmt.Sprint("order-", n)})
		must(t, err)
	}
	allEnd(workflows.Failed, orders)
	shop.ships.Store(true)

	tab.visit("run?id=order-0")
	tab.checkClean("risk-run")
	tab.visit("failures")
	tab.awaitText("main", "3 unresolved")
	tab.act("runs.retry")
	tab.visit("failures")
	tab.awaitText("#repairs", "could run again with new idempotency keys")
	tab.checkClean("risk-skipped")
	allEnd(workflows.Failed, orders)

	tab.click("#repairs [data-action]")
	tab.awaitText("#dialog[open]", "Accept this risk")
	tab.checkClean("risk-dialog")
	if said := tab.confirm("accept:repeat", "on"); strings.Contains(said, "skipped") {
		t.Fatal(said)
	}
	tab.awaitText("#repairs", "Retried 3 runs")
	allEnd(workflows.Completed, 2*orders)
}
