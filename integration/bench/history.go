package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	report "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/outside"
)

// A block of the shop's history is one commit. Its orders are placed, most are paid, and most paid orders are shipped.
const (
	shopBlock  = 1000
	shopPlaced = 363
	shopPaid   = 330
	customers  = 10_000
)

// historyBench asks questions of a cluster that has nothing but a shop's orders.
type historyBench struct {
	*bench
	shop   *cluster.Cluster
	client *client.Client
	duckDB string
}

// history measures a read of one stream, exports, and the cost of searches and filters for other work.
func (b *bench) history(ctx context.Context) error {
	return b.inShop(ctx, "history", b.orderEvents, func(h *historyBench) error {
		for _, part := range []func(context.Context) error{h.oneStream, h.exports, h.besideSearches, h.filtered} {
			if err := part(ctx); err != nil {
				return err
			}
		}
		return nil
	})
}

// inShop starts a cluster with a number of a shop's events, and measures it.
func (b *bench) inShop(ctx context.Context, name string, events int, measure func(*historyBench) error) (err error) {
	if events < shopBlock || events%shopBlock != 0 {
		return fmt.Errorf("-orders %d: give a multiple of %d", events, shopBlock)
	}
	h := &historyBench{bench: b}
	if h.duckDB, err = outside.Find("duckdb"); err != nil {
		return err
	}
	if h.shop, err = b.another(ctx, name); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, h.shop.Close()) }()
	if h.client, err = client.New(client.Config{Servers: h.shop.URLs()}); err != nil {
		return err
	}
	defer h.client.Close()
	if err := h.fillShop(ctx, events); err != nil {
		return err
	}
	return measure(h)
}

// fillShop appends events, and waits until the nodes have flushed and packed them.
func (h *historyBench) fillShop(ctx context.Context, events int) error {
	began := time.Now()
	err := eachBy(orderFillers, events/shopBlock, func(n int64) error {
		_, err := h.client.Commit(ctx, shopOps(int(n)-1)...)
		return err
	})
	if err != nil {
		return err
	}
	err = until(ctx, func() (bool, error) {
		before, err := processorTime(h.shop.Nodes()...)
		time.Sleep(2 * time.Second)
		after, failed := processorTime(h.shop.Nodes()...)
		return after-before < 200*time.Millisecond, errors.Join(err, failed)
	})
	fmt.Printf("%d events of %d orders, stored in %v; all figures are medians of %d rounds in turn\n",
		events, events/shopBlock*shopPlaced, time.Since(began).Round(time.Second), h.rounds)
	return err
}

func shopOps(block int) (ops []client.Op) {
	random := rand.New(rand.NewPCG(uint64(block), 0))
	add := func(kind string, count int, data func(order int) []byte) {
		for i := range count {
			order := block*shopPlaced + i
			ops = append(ops, client.AppendOp(fmt.Sprint("order/", order), event.ExpectAny, event.Event{
				ID: fmt.Sprint(order, "-", kind), Source: "/shop", Type: "order." + kind,
				Time: time.Date(2026, 1, 1, 0, order, 0, 0, time.UTC), DataContentType: "application/json", Data: data(order),
			}))
		}
	}
	add("placed", shopPlaced, func(order int) []byte { return orderData(random, order, order%customers) })
	add("paid", shopPaid, func(order int) []byte {
		return fmt.Appendf(nil, `{"order":%d,"method":"card","reference":"%x"}`, order, random.Uint64())
	})
	add("shipped", shopBlock-shopPlaced-shopPaid, func(order int) []byte {
		return fmt.Appendf(nil, `{"order":%d,"carrier":"post","parcel":"%x"}`, order, random.Uint64())
	})
	return ops
}

func orderData(random *rand.Rand, order, customer int) []byte {
	var items []string
	total := 0
	for range 1 + random.IntN(4) {
		price := 100 + random.IntN(20_000)
		total += price
		items = append(items, fmt.Sprintf(`{"sku":"sku-%d","count":1,"price":%d}`, random.IntN(2000), price))
	}
	countries := []string{"BR", "DE", "FR", "GB", "IN", "JP", "NL", "US"}
	return fmt.Appendf(nil, `{"order":%d,"customer":"c-%d","country":%q,"items":[%s],"total":%d}`,
		order, customer, countries[random.IntN(len(countries))], strings.Join(items, ","), total)
}

// exports compares an export's rate with the highest rate of appends. These go to the other cluster.
func (h *historyBench) exports(ctx context.Context) error {
	var exported, appended []float64
	for range h.rounds {
		a, err := h.export(ctx, h.orderEvents)
		if err != nil {
			return err
		}
		most, err := h.appends(ctx, h.cluster, 1024)
		if err != nil {
			return err
		}
		exported = append(exported, float64(h.orderEvents)/a.seconds)
		appended = append(appended, most.PerSecond)
	}
	atLeast(1, "export to Parquet ÷ appends by 1,024 producers", "events/s", middle(exported), middle(appended))
	return nil
}

// export writes the orders to a new folder, and has DuckDB count them.
func (h *historyBench) export(ctx context.Context, events int) (answer, error) {
	lake := filepath.Join(h.dir, "lake")
	defer os.RemoveAll(lake)
	a, err := h.ask(ctx, h.command("events", "export", lake, "--type-prefix", "order."))
	if err != nil {
		return a, err
	}
	count, err := h.ask(ctx, h.duck("select count(*) from '"+lake+"/*/*.parquet'"))
	if err == nil && count.text != strconv.Itoa(events) {
		err = fmt.Errorf("the export has %s events, want %d", count.text, events)
	}
	return a, err
}

func (h *historyBench) appends(ctx context.Context, c *cluster.Cluster, producers int) (report.Figure, error) {
	var out bytes.Buffer
	err := edri(ctx, c, &out, "bench", "append", "-o", "json", "--rounds", "1", "--producers", strconv.Itoa(producers), "--duration", h.duration.String())
	if err != nil {
		return report.Figure{}, err
	}
	var r report.AppendReport
	if err := json.Unmarshal(out.Bytes(), &r); err != nil {
		return report.Figure{}, fmt.Errorf("read report: %w", err)
	}
	return r.Levels[0].Append, nil
}

func atLeast(goal float64, what, unit string, a, b float64) {
	printRatio(what, unit, a, b, fmt.Sprint("at least ", goal), a >= goal*b)
}

func atMost(goal float64, what, unit string, a, b float64) {
	printRatio(what, unit, a, b, fmt.Sprint("at most ", goal), a <= goal*b)
}

func printRatio(what, unit string, a, b float64, goal string, reached bool) {
	verdict := "MISSED"
	if reached {
		verdict = "reached"
	}
	fmt.Printf("%s: %.2f (%.2f ÷ %.2f %s); goal %s: %s\n", what, a/b, a, b, unit, goal, verdict)
}
