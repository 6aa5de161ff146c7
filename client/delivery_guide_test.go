package client_test

import (
	"context"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// The code of docs/guides/delivery/requests.md stands here, so that it is compiled.

type Order struct{ Items []string }

type Receipt struct{ Total int }

const (
	PlaceOrder  = schema.Request[Order, Receipt]("order.place")
	OrderPlaced = schema.Notification[Order]("order.placed")
)

func placeOrder(ctx context.Context, o Order) (Receipt, error) {
	if len(o.Items) == 0 {
		return Receipt{}, &managers.Problem{Status: 422, Title: "the order has no items"}
	}
	managers.EmitEvent(managers.EffectsFrom(ctx), "orders", OrderPlaced, o)
	return Receipt{Total: 7 * len(o.Items)}, nil
}

func packOrder(_ context.Context, o Order) (managers.Effects, error) {
	return managers.Emit("parcels", "parcel.packed", o), nil
}

func handleOrders(ctx context.Context, c *client.Client) error {
	m, err := managers.New("shop", managers.Config{})
	if err != nil {
		return err
	}
	managers.HandleRequest(m, PlaceOrder, placeOrder)
	managers.HandleEvent(m, OrderPlaced, packOrder)
	return m.Run(ctx, c)
}

func orderLamp(ctx context.Context, c *client.Client) (Receipt, error) {
	return client.Call(ctx, c, PlaceOrder, Order{Items: []string{"lamp"}})
}

func importOrder(ctx context.Context, c *client.Client, o Order) error {
	_, err := client.Append(ctx, c, "orders", event.ExpectAny, OrderPlaced, o)
	return err
}

func orderDesk(ctx context.Context, c *client.Client, checkout string) (Receipt, error) {
	return client.Call(ctx, c, PlaceOrder, Order{Items: []string{"desk"}}, client.RequestOptions{
		Once: &client.Once{Key: checkout},
	})
}

func TestTheDeliveryGuideHasCodeThatIsCompiled(t *testing.T) {
	t.Parallel()
	manual, err := guide.Text("../docs/guides/delivery/subscriptions.md")
	if err != nil {
		t.Fatal(err)
	}
	code, err := os.ReadFile("delivery_guide_test.go")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(string(manual), -1)
	if len(blocks) < 3 {
		t.Fatalf("the guide has %d pieces of code", len(blocks))
	}
	for _, block := range blocks {
		if !strings.Contains(string(code), block[1]) {
			t.Errorf("this code of the guide is compiled nowhere:\n%s", block[1])
		}
	}
}

func TestTypedProgramsOnANode(t *testing.T) {
	t.Parallel()
	ctx, c := emptyNode(t)
	first, err := client.Send(ctx, c, PlaceOrder, Order{Items: []string{"lamp", "rug"}}, client.RequestOptions{ID: "1", Subject: "order/1"})
	if err != nil {
		t.Fatal(err)
	}
	if again, err := client.Send(ctx, c, PlaceOrder, Order{Items: []string{"lamp", "rug"}}, client.RequestOptions{ID: "1", Subject: "order/1"}); err != nil || again != first {
		t.Errorf("the repeat is request %d, %v, want %d", again, err, first)
	}
	working, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- handleOrders(working, c) }()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	if got, err := client.Attach(ctx, c, PlaceOrder, first); err != nil || got.Total != 14 {
		t.Errorf("got %+v, %v", got, err)
	}
	if got, err := orderLamp(ctx, c); err != nil || got.Total != 7 {
		t.Errorf("got %+v, %v", got, err)
	}
	for range 2 {
		if got, err := orderDesk(ctx, c, "checkout 7"); err != nil || got.Total != 7 {
			t.Errorf("got %+v, %v", got, err)
		}
	}
	problem := (*client.Problem)(nil)
	if _, err := client.Call(ctx, c, PlaceOrder, Order{}); !errors.As(err, &problem) || problem.Status != 422 || problem.Title != "the order has no items" {
		t.Errorf("got %v", err)
	}
	// Another type of the same name stands for a program that sends other data.
	other := schema.Request[[]string, Receipt](PlaceOrder)
	if _, err := client.Call(ctx, c, other, []string{"lamp"}); !errors.As(err, &problem) || problem.Type != event.ProblemGivenUp ||
		!strings.Contains(problem.Detail, "client_test.Order") {
		t.Errorf("got %v", err)
	}
	if err := importOrder(ctx, c, Order{Items: []string{"desk"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.WaitHandled(ctx, "shop", 0); err != nil {
		t.Fatal(err)
	}
	var parcels []string
	for e, err := range c.Read(ctx, client.Query{Stream: "parcels"}) {
		if err != nil {
			t.Fatal(err)
		}
		parcels = append(parcels, string(e.Data))
	}
	if got, want := strings.Join(parcels, ""), `{"Items":["lamp","rug"]}{"Items":["lamp"]}{"Items":["desk"]}{"Items":["desk"]}`; got != want {
		t.Errorf("parcels %s, want %s", got, want)
	}
}
