package edri_test

import (
	"context"
	"fmt"
	"os"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func Example() {
	c, err := client.New(client.Config{Defaults: "0.7"})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return
	}
	defer c.Close()
	appended, err := c.Append(context.Background(), "order/1", event.ExpectAny, event.Event{
		Source: "/shop", Type: "order.placed", DataContentType: "application/json", Data: []byte(`{"total":7}`),
	})
	fmt.Println(appended.Position, err)
}
