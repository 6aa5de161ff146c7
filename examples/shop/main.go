// Command shop handles the orders of the web application in this folder: each is placed, paid and packed.
// A customer can add a photo (photo.go) and ask questions (chat.go).
//
//	edri-server dev --site examples/shop &
//	go run ./examples/shop
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// stepTime is how long the payment takes, and then the packing.
const stepTime = 2 * time.Second

// Order is the data of an order's events, and of the key that the pages show.
type Order struct {
	ID     string `json:"id,omitempty"`
	Name   string `json:"name"`
	Item   string `json:"item"`
	Status string `json:"status,omitempty"`
}

const (
	placeOrder  = schema.Request[Order, Order]("order.place")
	orderPlaced = schema.Notification[Order]("order.placed")
	orderPaid   = schema.Notification[Order]("order.paid")
	orderPacked = schema.Notification[Order]("order.packed")
)

// place answers the form. The answer, the event and the key are committed together.
func place(ctx context.Context, o Order) (Order, error) {
	o.ID = fmt.Sprintf("%08d", managers.DeliveryFrom(ctx).Position)
	o.Status = "placed"
	o.save(managers.EffectsFrom(ctx), orderPlaced)
	return o, nil
}

func pay(ctx context.Context, o Order) (e managers.Effects, err error) {
	o.Status = "paid"
	o.save(&e, orderPaid)
	return e, pause(ctx, stepTime)
}

func pack(ctx context.Context, o Order) (e managers.Effects, err error) {
	o.Status = "packed"
	o.save(&e, orderPacked)
	return e, pause(ctx, stepTime)
}

// save tells of the order's new status, and puts it where the pages find it.
func (o Order) save(e *managers.Effects, n schema.Notification[Order]) {
	managers.EmitEvent(e, "order/"+o.ID, n, o)
	e.Put("shop", "orders/"+o.ID, o)
}

// pause stands for the work of the bank, the warehouse or the clerk.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// shop has what the handlers of photos and chats need.
type shop struct {
	bucket *client.Bucket
	photos string // a folder
}

// load reads a key's value. If there is none, the customer gets a 404.
func (s shop) load(ctx context.Context, key string, value any) error {
	entry, err := s.bucket.Get(ctx, key, client.KeyReadOptions{})
	if event.CodeOf(err) == event.CodeNotFound {
		return &managers.Problem{Status: http.StatusNotFound, Title: "not found"}
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(entry.Value, value)
}

func run(ctx context.Context) error {
	cluster, err := client.New(client.FromEnv())
	if err != nil {
		return err
	}
	defer cluster.Close()
	if _, err := cluster.EnsureBucket(ctx, "shop", client.BucketConfig{}); err != nil {
		return err
	}
	m, err := managers.New("shop", managers.Config{
		Concurrency:  1000,                                         // most of them wait
		Subscription: event.Subscription{AckWait: 5 * time.Second}, // how long a customer waits if a worker dies
	})
	if err != nil {
		return err
	}
	managers.HandleRequest(m, placeOrder, place)
	managers.HandleEvent(m, orderPlaced, pay)
	managers.HandleEvent(m, orderPaid, pack)
	s := shop{bucket: cluster.Bucket("shop"), photos: filepath.Join(os.TempDir(), "edri-shop-photos")}
	managers.HandleRequest(m, storePhoto, s.store)
	managers.HandleTunnel(m, fetchPhoto, s.fetch)
	managers.HandleTunnel(m, orderChat, s.chat)
	return m.Run(ctx, cluster)
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil && ctx.Err() == nil {
		slog.Error("shop ends", "error", err)
		os.Exit(1)
	}
}
