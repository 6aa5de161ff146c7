package server

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/line"
	"github.com/edri-io/edri/managers"
)

const (
	reserve        = "stock.reserve"
	answersReserve = "edri.answer." + reserve
)

var stock = []string{"stock.*"}

func clusters(t *testing.T, n int) (list []*linked) {
	t.Helper()
	for range n {
		list = append(list, newLinked(t, single(t)))
	}
	return list
}

// linkOver makes a link over a line that can fail.
func (n *linked) linkOver(name string, to *linked, config client.LinkConfig) *line.Line {
	n.Helper()
	l := must[*line.Line](n.T)(line.Open(strings.TrimPrefix(to.URL(), "http://")))
	n.Cleanup(l.Close)
	config.To = l.Addresses()
	must[client.Link](n.T)(n.CreateLink(n.ctx, name, config, managers.Start{}))
	return l
}

// handles runs a manager of a request type until the test ends or stop is called. Its effect is an event
// in the stream done, and its response is the site's name. first, if not nil, may fail the request.
func (n *linked) handles(site, typ string, first func(context.Context, managers.Delivery) error) (stop func()) {
	n.Helper()
	m := must[*managers.Manager](n.T)(managers.New(typ, managers.Config{Concurrency: 16}))
	managers.Handle(m, typ, func(ctx context.Context, d managers.Delivery) (effects managers.Effects, err error) {
		if first != nil {
			err = first(ctx, d)
		}
		if d.IsRecorded() {
			effects.Emit("done", "done", d.Data)
		}
		effects.Respond([]byte(site))
		return effects, err
	})
	ctx, cancel := context.WithCancel(n.ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = m.Run(ctx, n.Client) }) // members shows that it runs
	stop = func() { cancel(); running.Wait() }
	n.Cleanup(stop)
	n.members(typ, 1)
	return stop
}

// members waits until a subscription has so many members; -1: until it is gone.
func (n *linked) members(subscription string, want int) {
	n.Helper()
	await(n.ctx, n.T, fmt.Sprint(want, " members of ", subscription), func() bool {
		s, err := n.Subscription(n.ctx, subscription, client.Linearizable)
		return err == nil && s.Members == want || want < 0 && event.CodeOf(err) == event.CodeNotFound
	})
}

// subscribed checks that a new link has its subscription, unless its creation took so long that it waited no more.
func (n *linked) subscribed(took time.Duration, name string) {
	n.Helper()
	if _, err := n.Subscription(n.ctx, name, client.Linearizable); err != nil && took < 5*time.Second {
		n.Errorf("the link was made without its subscription: %v", err)
	}
	n.members(name, 1)
}

func requestOf(typ, id string) event.Event {
	return event.Event{ID: id, Source: "/shop", Type: typ, Data: []byte(`{"name":"` + id + `"}`), DataContentType: "application/json"}
}

// calls makes a request, and returns the name of the site that answers.
func (n *linked) calls(typ, id string) (site string, err error) {
	response, err := n.Call(n.ctx, "orders", requestOf(typ, id), client.CallOptions{Timeout: time.Minute})
	return string(response.Data), err
}

func (n *linked) hears(typ, id, want string) {
	n.Helper()
	if got, err := n.calls(typ, id); err != nil || got != want {
		n.Fatalf("request %s: %q, %v; want a response from %s", id, got, err, want)
	}
}

func (n *linked) fails(typ, id, text string) {
	n.Helper()
	if _, err := n.calls(typ, id); err == nil || !strings.Contains(err.Error(), text) {
		n.Fatalf("request %s: %v, want %q", id, err, text)
	}
}

func (n *linked) hasNoResponder(typ, id string) {
	n.Helper()
	_, err := n.calls(typ, id)
	codeIs(n.T, id, err, event.CodeNoResponder)
}

// effects counts the effects of each request in some clusters.
func effects(all ...*linked) map[string]int {
	counts := map[string]int{}
	for _, n := range all {
		for _, e := range n.events(client.Query{Stream: "done"}) {
			counts[strings.Split(string(e.Data), `"`)[3]]++
		}
	}
	return counts
}

func haveEffects(t *testing.T, all []*linked, ids ...string) {
	t.Helper()
	want := map[string]int{}
	for _, id := range ids {
		want[id] = 1
	}
	if got := effects(all...); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the effects are %v, want %v", got, want)
	}
}

// bothWays runs a test with a link that asks, and with a link that answers. The asking side has the subscription.
func bothWays(t *testing.T, patterns []string, test func(t *testing.T, asking, answering *linked, link func() (dials *linked, subscription string))) {
	t.Run("ask", func(t *testing.T) {
		t.Parallel()
		c := clusters(t, 2)
		test(t, c[0], c[1], func() (*linked, string) {
			began := time.Now()
			c[0].link("l", c[1], client.LinkConfig{Ask: patterns, As: "l"})
			c[0].subscribed(time.Since(began), "edri.ask.l")
			return c[0], "edri.ask.l"
		})
	})
	t.Run("answer", func(t *testing.T) {
		t.Parallel()
		c := clusters(t, 2)
		test(t, c[0], c[1], func() (*linked, string) {
			began := time.Now()
			c[1].link("l", c[0], client.LinkConfig{Answer: patterns, As: "l"})
			c[0].subscribed(time.Since(began), "edri.answer."+patterns[0])
			return c[1], "edri.answer." + patterns[0]
		})
	})
}
