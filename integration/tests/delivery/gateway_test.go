package delivery_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// Clients place orders at two gateways and retry after errors, while gateways, leaders, the handler and
// all nodes at once are killed. Each idempotency key has one order and one answer. Followers see each
// order once and in order, and live pages show the last one.
func TestOrdersOverHTTPHappenOnce(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, 2*time.Minute)
	sdk, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	t.Cleanup(func() { _ = sdk.Close() })
	_, err = sdk.EnsureBucket(ctx, "orders", client.BucketConfig{})
	harness.Must(t, err)
	gateways := startGateways(t, c, 2)
	restart := handleOrders(t, sdk)
	followers := followOrders(ctx, t, gateways, "/orders/events", 4)
	pages := followOrders(ctx, t, gateways, "/orders/last", 2)

	var placing sync.WaitGroup
	var over atomic.Bool
	var count atomic.Int64
	answers := sync.Map{} // of each order, by its number
	for i := range 8 {
		placing.Go(func() {
			for n := i; !over.Load() && ctx.Err() == nil; n += 8 {
				answers.Store(n, place(ctx, t, gateways, n))
				count.Add(1)
			}
		})
	}
	// awaitOrders returns at a random moment while orders are in flight.
	awaitOrders := func() {
		goal := count.Load() + 20 + rand.Int64N(100)
		harness.WaitUntil(t, ctx, func() bool { return count.Load() >= goal })
	}
	for round := range 2 {
		awaitOrders()
		leader, err := c.Leader(ctx)
		harness.Must(t, err)
		harness.Must(t, leader.Kill())
		harness.Must(t, gateways[round].Kill())
		restart()
		harness.Must(t, gateways[round].Start())
		harness.Must(t, leader.Start())
		harness.Must(t, leader.WaitReady(ctx))
	}
	awaitOrders()
	harness.Must(t, c.KillAll()) // the gateways and their streams stay
	harness.Must(t, c.StartAll(ctx))
	awaitOrders()
	over.Store(true)
	placing.Wait()

	placed := map[int]int{}
	var inOrder []int
	for e, err := range sdk.Read(ctx, client.Query{Stream: "orders", Consistency: client.Linearizable}) {
		harness.Must(t, err)
		var order struct{ N int }
		harness.Must(t, json.Unmarshal(e.Data, &order))
		placed[order.N]++
		inOrder = append(inOrder, order.N)
	}
	for _, f := range followers {
		f.hasAll(ctx, t, inOrder)
	}
	for _, f := range pages {
		f.shows(ctx, t, inOrder[len(inOrder)-1])
	}
	answered := 0
	for n, answer := range answers.Range {
		answered++
		if placed[n.(int)] != 1 {
			t.Errorf("order %d was answered with %s, and placed %d times", n, answer, placed[n.(int)])
		}
		// The key still has the same answer.
		if again := place(ctx, t, gateways, n.(int)); again != answer {
			t.Errorf("order %d was answered with %s, and then with %s", n, answer, again)
		}
	}
	if answered < 20 || len(placed) != answered {
		t.Errorf("%d orders were answered, and %d placed", answered, len(placed))
	}
}

// gateway is a process that serves the site of the orders.
type gateway struct {
	*cluster.Process
	url string
}

func startGateways(t *testing.T, c *cluster.Cluster, n int) []gateway {
	t.Helper()
	dir := t.TempDir()
	harness.Must(t, os.WriteFile(filepath.Join(dir, "site.yaml"), []byte(`routes:
  POST /orders: {request: order.place}
  GET /orders/events: {events: orders}
  GET /orders/last: {page: last.html, with: {last: optional key orders/last}}`), 0o600))
	harness.Must(t, os.Mkdir(filepath.Join(dir, "pages"), 0o700))
	harness.Must(t, os.WriteFile(filepath.Join(dir, "pages", "last.html"), []byte(`<p data-live="block">{{block "block" .}}{{.last.n}}{{end}}</p>{{edri}}`), 0o600))
	addresses, err := cluster.FreeAddresses(n)
	harness.Must(t, err)
	var all []gateway
	for i, address := range addresses {
		name := fmt.Sprintf("gateway%d", i)
		p := cluster.NewProcess(name, filepath.Join(t.TempDir(), name+".log"), c.Edri(), []string{"EDRI_URL=" + strings.Join(c.URLs(), ",")},
			"gateway", "run", dir, "--listen", address)
		harness.Must(t, p.Start())
		t.Cleanup(func() {
			if err := p.Kill(); err != nil {
				t.Errorf("end %s: %v\n%s", name, err, harness.Tail(p.LogPath))
			}
		})
		all = append(all, gateway{p, "http://" + address})
	}
	return all
}

// handleOrders runs the handler of orders until the test ends. restart has it lose its unfinished orders.
func handleOrders(t *testing.T, c *client.Client) (restart func()) {
	t.Helper()
	run := func() (stop func()) {
		m, err := managers.New("orders", managers.Config{Concurrency: 8, Subscription: event.Subscription{MaxDeliver: 100}})
		harness.Must(t, err)
		managers.Handle(m, "order.place", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
			e.Emit("orders", "order.placed", json.RawMessage(d.Data))
			e.Put("orders", "last", d.Data)
			e.Respond(map[string]string{"id": d.ID})
			return e, nil
		})
		ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
		ended := make(chan error, 1)
		go func() { ended <- m.Run(ctx, c) }()
		return func() {
			m.Kill()
			cancel()
			if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
				t.Errorf("the handler ended: %v", err)
			}
		}
	}
	stop := run()
	t.Cleanup(func() { stop() })
	return func() { stop(); stop = run() }
}

// place orders until there is an answer, each time at another gateway and with the same key.
func place(ctx context.Context, t *testing.T, gateways []gateway, n int) (answer string) {
	for try := n; ctx.Err() == nil; try++ {
		status, text := postOrder(ctx, gateways[try%len(gateways)].url, n)
		switch {
		case status == http.StatusOK:
			return text
		case status != 0 && status < http.StatusInternalServerError:
			t.Errorf("order %d: got status %d: %s", n, status, text)
			return text
		}
		time.Sleep(20 * time.Millisecond)
	}
	t.Errorf("order %d has no answer", n)
	return ""
}

// postOrder returns the status 0 if the connection broke.
func postOrder(ctx context.Context, url string, n int) (status int, text string) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/orders", strings.NewReader(fmt.Sprintf(`{"n":%d}`, n)))
	if err != nil {
		return 0, err.Error()
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", fmt.Sprintf("the key of order %d", n))
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(body)
}
