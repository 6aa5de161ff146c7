package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	customerCount = 8
	// ordersBetween is how many orders are placed before, between and after the faults.
	ordersBetween = 50
)

// web is the part of the demo in which customers use the web application of examples/shop. They order at two
// gateways.
type web struct {
	*demo
	client   *client.Client
	urls     []string           // of the gateways
	programs []*cluster.Process // the gateways, then the handler of the orders
	placed   atomic.Int64       // orders that were answered
	repeated atomic.Int64       // requests that were sent again
}

// webOrders has customers order by HTTP while the leader and a gateway are killed, and counts their orders.
func (d *demo) webOrders(ctx context.Context, binaries, site, dir string) (err error) {
	w, err := d.openWeb(binaries, site, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.close()) }()
	fmt.Println()
	d.say("%d customers order at two gateways, and send again orders without an answer", customerCount)
	ordering, cancel := context.WithCancel(ctx)
	defer cancel()
	var customers sync.WaitGroup
	var over atomic.Bool
	for i := range customerCount {
		customers.Go(func() {
			for n := 0; !over.Load() && w.order(ordering, fmt.Sprintf("customer %d, order %d", i, n)) == nil; n++ {
			}
		})
	}
	if err := w.disturb(ctx); err != nil {
		return err
	}
	over.Store(true)
	customers.Wait()
	return w.verdict(ctx)
}

func (d *demo) openWeb(binaries, site, dir string) (*web, error) {
	addresses, err := cluster.FreeAddresses(2)
	if err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Servers: d.cluster.URLs()})
	if err != nil {
		return nil, err
	}
	w := &web{demo: d, client: c}
	start := func(name, program string, args ...string) {
		p := cluster.NewProcess(name, filepath.Join(dir, name+".log"), filepath.Join(binaries, program), []string{"EDRI_URL=" + join(d.cluster.URLs())}, args...)
		w.programs = append(w.programs, p)
		err = errors.Join(err, p.Start())
	}
	for i, address := range addresses {
		w.urls = append(w.urls, "http://"+address)
		start(fmt.Sprintf("gateway-%d", i+1), "edri", "gateway", "run", site, "--listen", address)
	}
	start("shop", "shop")
	if err != nil {
		return nil, errors.Join(err, w.close())
	}
	return w, nil
}

func (w *web) close() error {
	errs := []error{w.client.Close()}
	for _, p := range w.programs {
		if p.Running() {
			errs = append(errs, p.Kill())
		}
	}
	return errors.Join(errs...)
}

// order sends an order until it is answered, each time to the other gateway and with the same key.
func (w *web) order(ctx context.Context, name string) error {
	form := url.Values{"name": {name}, "item": {"tea"}, "Idempotency-Key": {"the key of " + name}}.Encode()
	for try := 0; ; try++ {
		if w.send(ctx, w.urls[try%len(w.urls)], form) {
			w.placed.Add(1)
			return timing.Sleep(ctx, orderPace)
		}
		w.repeated.Add(1)
		if err := timing.Sleep(ctx, orderPace); err != nil {
			return err
		}
	}
}

// send reports whether the order is placed.
func (w *web) send(ctx context.Context, at, form string) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, at, strings.NewReader(form))
	if err != nil {
		return false
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return false
	}
	_ = answer.Body.Close() // the status says it all
	return answer.StatusCode == http.StatusSeeOther
}

// disturb kills the leader and a gateway while orders are placed, and starts them again.
func (w *web) disturb(ctx context.Context) error {
	if err := w.await(ctx, ordersBetween); err != nil {
		return err
	}
	leader, err := w.cluster.Leader(ctx)
	if err != nil {
		return err
	}
	gateway := w.programs[0]
	if err := errors.Join(leader.Kill(), gateway.Kill()); err != nil {
		return err
	}
	w.say("SIGKILL to the leader %s and to %s, with %d orders placed", leader.Name, gateway.Name, w.placed.Load())
	if err := w.await(ctx, ordersBetween); err != nil {
		return err
	}
	if err := errors.Join(leader.Start(), gateway.Start()); err != nil {
		return err
	}
	w.say("restarted both")
	return w.await(ctx, ordersBetween)
}

// await waits until so many more orders are placed.
func (w *web) await(ctx context.Context, more int64) error {
	for end := w.placed.Load() + more; w.placed.Load() < end; {
		if err := timing.Sleep(ctx, 20*time.Millisecond); err != nil {
			return fmt.Errorf("wait for orders: %w", err)
		}
	}
	return nil
}

// verdict waits until all orders are packed, and counts them by their customers' names.
func (w *web) verdict(ctx context.Context) error {
	for {
		steps, err := w.steps(ctx)
		if err != nil {
			return err
		}
		if len(steps["order.packed"]) < int(w.placed.Load()) {
			if err := timing.Sleep(ctx, orderPace); err != nil {
				return fmt.Errorf("wait until all orders are packed: %w", err)
			}
			continue
		}
		for step, names := range steps {
			for name, times := range names {
				if times != 1 {
					return fmt.Errorf("%s has %d events %s, want 1", name, times, step)
				}
			}
		}
		w.say("%s with a key each: %d placed, %d paid, %d packed, none twice", plural.Count(int(w.placed.Load()), "order"),
			len(steps["order.placed"]), len(steps["order.paid"]), len(steps["order.packed"]))
		w.say("%s sent again", plural.Count(int(w.repeated.Load()), "request"))
		return nil
	}
}

// steps returns how often the order of each name took each step.
func (w *web) steps(ctx context.Context) (map[string]map[string]int, error) {
	steps := map[string]map[string]int{"order.placed": {}, "order.paid": {}, "order.packed": {}}
	for step, names := range steps {
		for e, err := range w.client.Read(ctx, client.Query{Type: step, Consistency: client.Linearizable}) {
			if err != nil {
				return nil, err
			}
			var order struct{ Name string }
			if err := json.Unmarshal(e.Data, &order); err != nil {
				return nil, err
			}
			names[order.Name]++
		}
	}
	return steps, nil
}
