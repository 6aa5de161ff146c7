package workflowstest_test

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// Events is the client in the program, and the test cluster in a test.
var Events interface {
	Read(context.Context, client.Query) iter.Seq2[event.Recorded, error]
}

var countOrders = workflows.NewStep("count-orders", func(ctx context.Context, customer string) (n int, _ error) {
	for _, err := range Events.Read(ctx, client.Query{Stream: "customer/" + customer, Type: "order.placed"}) {
		if err != nil {
			return 0, err
		}
		n++
	}
	return n, nil
})

func TestAStepReadsTheEventsOfTheTestCluster(t *testing.T) {
	t.Parallel()
	orders := workflows.Define("orders", 1, countOrders.Do)
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		Events = c
		for _, typ := range []string{"order.placed", "order.paid", "order.placed"} {
			c.Append("customer/ann", event.Event{Type: typ, Source: "/shop"})
		}
		run, err := orders.Start(ctx, c, "ann")
		if err != nil {
			t.Fatal(err)
		}
		if n, err := run.Result(ctx); n != 2 || err != nil {
			t.Errorf("got %d, %v; want 2", n, err)
		}
	}, orders)
}

func TestReadSelectsByEachFieldOfAQuery(t *testing.T) {
	t.Parallel()
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		began := time.Now()
		var positions []event.Position
		for i, stream := range []string{"a/1", "a/2", "b/1"} {
			time.Sleep(time.Hour)
			n := fmt.Sprint(i)
			positions = append(positions, c.Append(stream, event.Event{
				ID: n, Type: "t." + n, Source: "/s" + n, Subject: n, DataContentType: "application/json", Data: []byte(`{"n":` + n + `}`),
			}))
		}
		for _, test := range []struct {
			query client.Query
			want  string
		}{
			{client.Query{HideOwn: true}, "0 1 2"},
			{client.Query{Stream: "a/2"}, "1"},
			{client.Query{StreamPrefix: "a/"}, "0 1"},
			{client.Query{StreamPrefixes: client.PrefixesOf("a/1", "b/")}, "0 2"},
			{client.Query{Type: "t.0", Types: client.TypesOf("t.2")}, "0 2"},
			{client.Query{TypePrefix: "t.", Reverse: true, Limit: 2}, "2 1"},
			{client.Query{Subject: "1"}, "1"},
			{client.Query{Source: "/s2"}, "2"},
			{client.Query{EventID: "0"}, "0"},
			{client.Query{Correlation: "none"}, ""},
			{client.Query{Actor: "nobody"}, ""},
			{client.Query{From: positions[1], To: positions[1]}, "1"},
			{client.Query{Since: began.Add(2 * time.Hour), Until: began.Add(2 * time.Hour)}, "1"},
			{client.Query{Where: "data.n > 0", Limit: 1}, "1"},
			{client.Query{Where: "data.n >"}, "invalid"},
			{client.Query{Cursor: "c"}, "invalid"},
		} {
			var got []string
			for e, err := range c.Read(ctx, test.query) {
				if err != nil {
					e.ID = string(event.CodeOf(err))
				}
				got = append(got, e.ID)
			}
			if strings.Join(got, " ") != test.want {
				t.Errorf("%+v: got %q, want %q", test.query, got, test.want)
			}
		}
	}, Hello)
}
