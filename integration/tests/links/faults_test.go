package links_test

import (
	"context"
	"crypto/rand"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/line"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

const (
	stockReserve = "stock.reserve"
	// reserved is the type of a handler's effect, which no link copies.
	reserved = "local.reserved"
)

// Three clusters share orders and requests through a switch, over a line that fails in each of its
// ways, while leaders are killed. Each has three nodes.
func TestEventsAndRequestsCrossASwitchOnceDespiteFaults(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	events, requests := 10_000, 160
	if harness.Soak() {
		events, requests = 100_000, 1000
	}
	hub := startSwitch(t)
	wire, to := hub.line()
	a, b, c := newLinked(t, "a", 3), newLinked(t, "b", 3), newLinked(t, "c", 3)
	sites := []*linked{a, b, c}
	b.reserve()
	c.reserve()
	for _, s := range sites {
		s.do("subscriptions create orders --type " + orderPlaced)
		s.link("hub", to, "--share order.*,stock.*")
	}
	a.await(func() error { _, err := a.callStock("first"); return err })

	steps := []struct {
		fault line.Fault
		kill  *linked
	}{
		{line.Fault{Delay: 20 * time.Millisecond}, hub},
		{line.Fault{DropAnswers: true}, nil},
		{line.Fault{DropAnswers: true}, a},
		{line.Fault{Cut: true}, b},
		{line.Fault{DropRequests: true}, nil},
		{line.Fault{Delay: 5 * time.Millisecond, BytesPerSecond: 100_000}, c},
		{line.Fault{DropAnswers: true}, hub},
		{line.Fault{Cut: true}, nil},
	}
	answers := make([]string, requests) // the site that answered
	var calls sync.WaitGroup
	t.Cleanup(calls.Wait)
	for i, step := range steps {
		// Once the links work, half of the step's load is under way when the fault begins.
		for _, s := range sites {
			s.order(1)
		}
		for j, s := range sites {
			s.awaitOrder(sites[(j+1)%len(sites)])
		}
		var load sync.WaitGroup
		const parts = 10
		for part := range parts {
			if part == parts/2 {
				wire.Set(step.fault)
				if step.kill != nil {
					harness.Must(t, harness.Leader(t, step.kill.Cluster).Kill())
				}
			}
			for _, s := range sites {
				load.Go(func() {
					if err := s.tryOrder(events/(len(steps)*parts*len(sites))+1, nil); err != nil {
						t.Errorf("order at %s: %v", s.name, err)
					}
				})
			}
			for n := i*parts + part; n < requests; n += len(steps) * parts {
				calls.Go(func() {
					var err error
					if answers[n], err = a.callStock(strconv.Itoa(n)); err != nil {
						t.Errorf("request %d: %v", n, err)
					}
				})
			}
			load.Wait()
		}
		wire.Set(line.Fault{})
		if step.fault.DropAnswers || step.fault.DropRequests {
			wire.Break() // TestALinkLeavesASilentConnection waits instead
		}
		if step.kill != nil {
			step.kill.restart()
		}
	}
	calls.Wait()
	for _, s := range append(sites, hub) {
		s.hasOrders(sites...)
	}
	checkReservations(t, answers, b, c)
}

// startSwitch starts a switch of three nodes.
func startSwitch(t *testing.T) *linked {
	t.Helper()
	c := harness.Prepare(t, 3, "--dedup-window", "1")
	for _, n := range c.Nodes() {
		runAsSwitch(n)
	}
	hub := linkedOf(t, "switch", c)
	hub.restart()
	return hub
}

func runAsSwitch(n *cluster.Node) {
	n.SetArgs(func(args []string) []string { return append([]string{"switch"}, args[1:]...) })
}

// reserve answers requests until the test ends. Each has an effect with the request's subject.
func (s *linked) reserve() {
	s.t.Helper()
	s.do("subscriptions create stock --backoff 50ms --max-deliver 100 --type " + stockReserve)
	ctx, stop := context.WithCancel(s.ctx)
	var member sync.WaitGroup
	member.Go(func() {
		err := s.client.Consume(ctx, "stock", managers.Consumer{Concurrency: 16, Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			effect := event.Event{ID: rand.Text(), Source: "/" + s.name, Type: reserved, Subject: d.Subject}
			response := event.Event{ID: rand.Text(), Source: "/" + s.name, Type: "stock.reserved", Data: []byte(s.name)}
			return managers.Settlement{Effects: managers.Effects{Appends: []managers.Append{{Stream: "reserved", Expected: event.ExpectAny, Event: effect}}, Response: &response}}
		}})
		if ctx.Err() == nil {
			s.t.Errorf("the handler of %s has ended: %v", s.name, err)
		}
	})
	s.t.Cleanup(func() { stop(); member.Wait() })
}

// callStock makes a request, and returns the response's data. The client may send it again, and
// the window is too small to notice that, so it has an idempotency key.
func (s *linked) callStock(subject string) (string, error) {
	request := event.Event{ID: rand.Text(), Source: "/" + s.name, Type: stockReserve, Subject: subject}
	response, err := s.client.Call(s.ctx, "requests", request, client.CallOptions{Timeout: linkPatience, Once: &client.Once{Key: request.ID}})
	return string(response.Data), err
}

// checkReservations checks that each request had one effect, at the site that answered it.
func checkReservations(t *testing.T, answers []string, sites ...*linked) {
	t.Helper()
	effects := map[string][]string{}
	for _, s := range sites {
		n := 0
		for e, err := range s.client.Read(s.ctx, client.Query{Type: reserved, Consistency: client.Linearizable}) {
			harness.Must(t, err)
			effects[e.Subject] = append(effects[e.Subject], s.name)
			n++
		}
		if n == 0 {
			t.Errorf("%s has answered no request", s.name)
		}
	}
	for n, answer := range answers {
		if got := effects[strconv.Itoa(n)]; len(got) != 1 || got[0] != answer {
			t.Errorf("request %d had effects at %v, want one at %s", n, got, answer)
		}
	}
}
