package main

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// A workflow's test has a cluster in memory with a virtual clock, on which days pass at once.
func TestAnApprovedOrderIsShipped(t *testing.T) {
	workflowstest.Test(t, func(ctx context.Context, cluster *workflowstest.Cluster) {
		run, err := fulfil.Start(ctx, cluster, Order{ID: "1", Total: 70})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(47 * time.Hour)
		if err := approved.Send(ctx, cluster, run.ID(), "Ann"); err != nil {
			t.Fatal(err)
		}
		if got, err := run.Result(ctx); got != "shipped, approved by Ann" || err != nil {
			t.Errorf("got %q and the error %v", got, err)
		}
		wantEvents(t, cluster, "order/1", "order.charged", "order.shipped")
	}, fulfil)
}

func TestAnOrderThatNobodyApprovesIsRefunded(t *testing.T) {
	workflowstest.Test(t, func(ctx context.Context, cluster *workflowstest.Cluster) {
		run, err := fulfil.Start(ctx, cluster, Order{ID: "1", Total: 70})
		if err != nil {
			t.Fatal(err)
		}
		_, err = run.Result(ctx) // lets time pass until the run ends
		if failure, ok := errors.AsType[*workflows.Error](err); !ok || failure.Type != "expired" {
			t.Errorf("got the error %v, want expired", err)
		}
		wantEvents(t, cluster, "order/1", "order.charged", "order.refunded")
	}, fulfil)
}

func TestAShipmentGetsAnInvoice(t *testing.T) {
	effects, err := makeInvoice(t.Context(), Shipment{Order: "1", Total: 70})
	if err != nil || len(effects.Appends) != 1 {
		t.Fatalf("got %d events and the error %v, want one event", len(effects.Appends), err)
	}
	want := Invoice{Order: "1", Total: 70}
	if got, err := invoiceMade.Data(effects.Appends[0].Event); got != want || err != nil {
		t.Errorf("got %v and the error %v, want %v", got, err, want)
	}
}

func wantEvents(t *testing.T, cluster *workflowstest.Cluster, stream string, want ...string) {
	t.Helper()
	var got []string
	for _, e := range cluster.Stream(stream) {
		got = append(got, e.Type)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s has %q, want %q", stream, got, want)
	}
}
