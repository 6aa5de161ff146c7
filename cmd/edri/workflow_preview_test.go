package main

import (
	"io"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console/consoletest"
)

func TestADryRunPreviewsABulkRepairAndGivesItsCutoff(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	shop := consoletest.OpenShop(t, r.client(io.Discard))
	shop.Order("charge", 2)
	shop.Order("ship", 3)
	r.says(exitOK, "workflow failures", "5  failed", "at: ship: 3 runs, compensated", "at: charge: 2 runs")
	r.says(exitOK, "workflow failures -o jsonl", `"steps":[{"name":"ship","runs":3,"compensated":true},{"name":"charge","runs":2}]`)
	r.says(exitOK, "workflow retry-all order --dry-run", "3 runs would be skipped, unless you add --accept repeat")
	r.says(exitOK, "workflow retry-all order --dry-run -o jsonl", `"continuing":2,"starting_over":3`, `"compensations":["refund"]`)
	preview := r.says(exitOK, "workflow retry-all order --dry-run --accept repeat", "5 runs are selected", "2 runs would continue", "3 runs would start over",
		"3 runs were compensated by refund", "Step charge would run again in 3 runs, with a new", "Step charge would run again in 2 runs, with the same")
	r.says(3, "workflow retry-all nothing --dry-run")
	r.says(2, "workflow retry-all order --cutoff=", "must not be empty")
	r.says(2, "workflow retry-all order --cutoff yesterday", "must be the cut-off of a preview")

	shop.Order("ship", 3)
	shop.Mend()
	_, exact, _ := strings.Cut(strings.TrimSpace(preview), "For exactly these runs: edri ")
	r.says(exitOK, exact, "Retried 5 runs")
	r.says(exitOK, "workflow failures", "3  failed")
}

func TestARefusedDryRunListsTheRisks(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	consoletest.OpenShop(t, r.client(io.Discard)).Order("ship", 1)
	r.says(4, "workflow retry order-1 --dry-run", "order-1 would repeat step charge",
		"risk repeat: run order-1 can only start over", "edri workflow retry order-1 --accept repeat")
}

func TestOnlyAnEndedRunOwesARefundAndItsDismissalSaysSo(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	consoletest.OpenShop(t, r.client(io.Discard)).Order("panic", 5)
	if out := r.says(exitOK, "workflow failures -o jsonl", `"paused"`); strings.Contains(out, "owed") {
		t.Errorf("a paused run owes something: %s", out)
	}
	r.says(exitOK, "workflow terminate --filter paused=true")
	r.says(exitOK, "workflow dismiss order-1", "is dismissed, although a compensation is owed")
	r.says(exitOK, `workflow dismiss --filter id="order-2"`, "is dismissed, although a compensation is owed")
	r.says(exitOK, "workflow dismiss order-3 -o jsonl", `"is dismissed"`, "warning: the run is dismissed, although a compensation is owed")
	r.says(exitOK, "workflow dismiss-all order --dry-run", "In 2 runs, a compensation is owed")
	r.says(exitOK, "workflow dismiss-all order", "warning: In 2 runs, a compensation is owed", "Dismissed 2 runs")
}

func TestARefusedDismissalNamesTheRunThatAResetLeftUnfinished(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	consoletest.OpenShop(t, r.client(io.Discard)).Order("panic", 1)
	r.says(exitOK, "workflow reset order-1 --step charge")
	refusal := r.says(4, "workflow dismiss order-1", "has not failed", "to dismiss that run: edri workflow dismiss order-1/")
	_, hint, _ := strings.Cut(strings.TrimSpace(refusal), "to dismiss that run: edri ")
	r.says(exitOK, hint, "is dismissed, although a compensation is owed")
	if out := r.says(4, "workflow dismiss order-1", "has not failed"); strings.Contains(out, "earlier run") {
		t.Errorf("the refusal names a dismissed run: %s", out)
	}
}
