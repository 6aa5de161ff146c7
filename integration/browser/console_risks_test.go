package browser

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/workflows"
)

func TestRetryAllAsksBeforeItChargesAgain(t *testing.T) {
	t.Parallel()
	tab := openConsole(t, "")
	c := startConsoleCluster(t)
	tab.serve(c.leader(t).URL())
	shop := consoletest.OpenShop(t, c.client)
	allEnd := func(runs []client.RunID, status workflows.Status, charges int) {
		t.Helper()
		for _, run := range runs {
			if r, err := c.client.WaitRun(t.Context(), client.RunID{ID: run.ID}); r.Status != status {
				t.Fatalf("%s is %s, want %s (%v)", run.ID, r.Status, status, err)
			}
		}
		if got := shop.Charges(); got != charges {
			t.Fatalf("%d charges, want %d", got, charges)
		}
	}
	refunded, uncharged := shop.Order("ship", 3), shop.Order("charge", 2)
	must(t, c.client.TerminateRun(t.Context(), shop.Order("panic", 1)[0], ""))
	shop.Mend()

	tab.visit("run?id=order-1")
	tab.checkClean("risk-run")
	tab.click("[data-action='run.retry']")
	tab.awaitText("#dialog[open]", "Start over: order-1")
	tab.checkClean("risk-start-over")
	tab.click("#dialog [data-close]")
	tab.visit("failures")
	tab.awaitText("main", "ship: 3 runs, compensated")
	tab.checkClean("risk-steps")
	tab.click("#totals [data-action='runs.dismiss']")
	tab.awaitText("#dialog[open]", "In 1 run, a compensation is owed")
	tab.checkClean("risk-dismissal")
	tab.click("#dialog [data-close]")

	tab.click("[data-action='runs.retry']")
	tab.awaitText("#dialog[open]", "3 runs were compensated by refund")
	tab.checkClean("risk-preview")
	tab.confirm()
	tab.visit("failures")
	tab.awaitText("#repairs", "would run again with new idempotency keys")
	tab.checkClean("risk-skipped")
	allEnd(uncharged, workflows.Completed, 6)
	allEnd(refunded, workflows.Failed, 6)

	tab.click("#repairs [data-action]")
	tab.awaitText("#dialog[open]", "Accept this risk")
	tab.checkClean("risk-accept")
	if said := tab.confirm("accept:repeat", "on"); strings.Contains(said, "skipped") {
		t.Fatal(said)
	}
	tab.awaitText("#repairs", "Retried 3 runs")
	allEnd(refunded, workflows.Completed, 9)
}
