package owners_test

import (
	"strconv"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/owners"
	"github.com/edri-io/edri/workflows"
)

func TestEachEventOfAnOwnerCountsOnce(t *testing.T) {
	t.Parallel()
	ctx, node, c := setup(t, workflows.Define("unused", 1, func(_ workflows.Context, in string) (string, error) { return in, nil }))
	for i, stream := range []string{
		"customer/a", "customer/a/cart", "customer/a/cart", "customer/a/orders/1", "schedule/customer/a/bill", "legacy-a",
		"customer/ab", "customer/ab/cart", "customer", "legacy-ab",
	} {
		must(c.Append(ctx, stream, event.ExpectAny, event.Event{ID: strconv.Itoa(i), Source: "/shop", Type: "noted"}))
	}
	v := node.View()
	defer v.Close()
	scope := &owners.Scope{Owner: "customer/a", Streams: []string{"legacy-a", "legacy-a", "customer/a/cart", "missing"}}
	if got, want := must(owners.Find(v, scope)).Counts, (owners.Counts{Streams: 5, Events: 6}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
