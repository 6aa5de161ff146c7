package managers_test

import (
	"context"
	"fmt"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/managers/managerstest"
	"github.com/edri-io/edri/schema"
)

type (
	Order   struct{ Items []string }
	Receipt struct{ Total int }
)

// Programs that place orders import these too, and call client.Call with PlaceOrder.
const (
	PlaceOrder  = schema.Request[Order, Receipt]("order.place")
	OrderPlaced = schema.Notification[Order]("order.placed")
)

// The receipt, the event order.placed and the acknowledgement of the request are one commit.
func ExampleHandleRequest() {
	m, err := managers.New("shop", managers.Config{})
	if err != nil {
		fmt.Println(err)
		return
	}
	managers.HandleRequest(m, PlaceOrder, func(ctx context.Context, o Order) (Receipt, error) {
		if len(o.Items) == 0 {
			return Receipt{}, &managers.Problem{Status: 422, Title: "the order has no items"}
		}
		managers.EmitEvent(managers.EffectsFrom(ctx), "orders", OrderPlaced, o)
		return Receipt{Total: 7 * len(o.Items)}, nil
	})
	// A program has a *client.Client here. This cluster is for tests.
	if err := m.Run(context.Background(), managerstest.NewCluster()); err != nil {
		fmt.Println(err)
	}
}
