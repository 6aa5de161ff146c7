package main

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

// background has f run until the test ends.
func background(t *testing.T, f func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- f(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

func TestOrdersOnANode(t *testing.T) {
	t.Parallel()
	url := servertest.Node(t, nil)
	service := newService(0)
	pay := httptest.NewServer(service.handler())
	t.Cleanup(pay.Close)
	background(t, func(ctx context.Context) error {
		return work(ctx, client.Config{Servers: []string{url}}, pay.URL, time.Second)
	})
	c, err := client.New(client.Config{Servers: []string{url}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)

	order := Order{Customer: "c-17", Card: "4242", Address: "dock 1", Items: []string{"lamp", "rare shade"}, Total: 1999, ShipWithin: Duration(time.Hour)}
	run, err := newShop(nil, c).fulfilment.Start(ctx, c, order, workflows.StartOptions{ID: "o1"})
	if err != nil {
		t.Fatal(err)
	}
	if before, err := ChangeAddress.Send(ctx, c, run.ID(), "dock 2"); err != nil || before != "dock 1" {
		t.Errorf("the address was %q: %v", before, err)
	}
	if err := Shipped.Send(ctx, c, run.ID(), Shipment{"post", "X1"}); err != nil {
		t.Fatal(err)
	}
	if closing, err := run.Result(ctx); err != nil || closing.Stage != Completed {
		t.Fatalf("it ended as %+v: %v", closing, err)
	}
	if state, err := StateOf.Send(ctx, c, run.ID(), struct{}{}); err != nil || state != (State{Completed, "dock 2"}) {
		t.Errorf("state is %v: %v", state, err)
	}
	if k, err := c.ReadKey(ctx, orderKeys, "o1"); err != nil || k.ContentType != "application/json" {
		t.Errorf("key %+v: %v", k, err)
	}
	var types []string
	for e, err := range c.Read(ctx, client.Query{Correlation: "o1", TypePrefix: "order."}) {
		if err != nil {
			t.Fatal(err)
		}
		types = append(types, e.Type)
	}
	if want := []string{"order.completed"}; !slices.Equal(types, want) {
		t.Errorf("events %q, want %q", types, want)
	}
	for e, err := range c.Tail(ctx, client.Query{Stream: "reports"}) {
		if err != nil {
			t.Fatal(err)
		}
		var got Report
		if err := json.Unmarshal(e.Data, &got); err != nil || got.Cancelled != 0 {
			t.Fatalf("report %s: %v", e.Data, err)
		}
		if got.Completed == 1 {
			break // before it the order was under way
		}
	}
}
