package server

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

type article struct {
	Name string `json:"name"`
}

type price struct {
	Total int `json:"total"`
}

const askPrice = schema.Request[article, price]("price.asked")

const prices = `
set: shop
types:
  price.asked:
    kind: request
    recorded: false
    data: {type: object, required: [name], properties: {name: {type: string, minLength: 1}}}
    response: {type: object, properties: {total: {type: number, minimum: 0}}}`

// newCounter returns a server that knows prices.
func newCounter(t *testing.T) (*gate, *client.Client) {
	t.Helper()
	g := newGate(t)
	g.bind("ann", access.Worker)
	c := g.as("ann")
	if _, err := c.ApplyTypes(g.ctx, []byte(prices), client.ApplyTypesOptions{}); err != nil {
		t.Fatal(err)
	}
	return g, c
}

// answer runs the nth manager, which answers with h until its client is closed.
func (g *gate) answer(c *client.Client, n int, h func(context.Context, article) (price, error)) {
	g.Helper()
	m, err := managers.New("prices", managers.Config{Concurrency: 4})
	if err != nil {
		g.Fatal(err)
	}
	managers.HandleRequest(m, askPrice, h)
	ctx, cancel := context.WithCancel(g.ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := m.Run(ctx, c); err != nil && !errors.Is(err, client.ErrClosed) {
			g.Errorf("manager: %v", err)
		}
	})
	g.Cleanup(func() { cancel(); running.Wait() })
	await(g.ctx, g.T, "a member", func() bool {
		s, err := g.admin.Subscription(g.ctx, "prices", client.Linearizable)
		return err == nil && s.Members == n
	})
}

func TestUnrecordedRequestsLeaveNoTrace(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g, c := newCounter(t)
	if _, err := client.Call(g.ctx, c, askPrice, article{"tea"}); event.CodeOf(err) != event.CodeNoResponder {
		t.Fatalf("nobody answers: %v", err)
	}
	attempts := map[string]*atomic.Int32{"again": {}, "never": {}}
	g.answer(c, 1, func(ctx context.Context, a article) (price, error) {
		if managers.DeliveryFrom(ctx).IsRecorded() {
			t.Errorf("the request for %s is recorded", a.Name)
		}
		switch a.Name {
		case "again":
			if attempts["again"].Add(1) == 1 {
				return price{}, errors.New("not now")
			}
		case "never":
			attempts["never"].Add(1)
			return price{}, errors.New("never")
		case "problem":
			return price{}, &managers.Problem{Title: "sold out", Status: 410}
		case "effects":
			managers.EffectsFrom(ctx).Emit("s", "order.seen", nil)
		case "wrong":
			return price{-1}, nil
		case "none":
			return price{}, managers.ErrSkip
		}
		return price{len(a.Name)}, nil
	})
	if got, err := client.Call(g.ctx, c, askPrice, article{"tea"}); err != nil || got.Total != 3 {
		t.Fatalf("got %+v, %v", got, err)
	}
	before, err := c.Status(g.ctx)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := client.Call(g.ctx, c, askPrice, article{"again"}); err != nil || got.Total != 5 {
		t.Errorf("the second attempt: got %+v, %v", got, err)
	}
	for name, want := range map[string]string{
		"never": "attempt 3: never", "problem": "sold out", "effects": "no other effects", "wrong": "/total must be", "none": "gave no response",
	} {
		_, err := client.Call(g.ctx, c, askPrice, article{name})
		if problem := (*client.Problem)(nil); !errors.As(err, &problem) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want a problem with %q", name, err, want)
		}
	}
	if n := attempts["never"].Load(); n != 3 {
		t.Errorf("%d attempts, want 3", n)
	}
	if _, err := client.Call(g.ctx, c, askPrice, article{}); event.CodeOf(err) != event.CodeInvalid || !strings.Contains(err.Error(), "/name") {
		t.Errorf("wrong data: %v", err)
	}
	keyed := client.RequestOptions{Once: &client.Once{Key: "k"}}
	if _, err := client.Call(g.ctx, c, askPrice, article{"tea"}, keyed); event.CodeOf(err) != event.CodeInvalid || !strings.Contains(err.Error(), "idempotency key") {
		t.Errorf("a call with a key: %v", err)
	}
	if _, err := client.Send(g.ctx, c, askPrice, article{"tea"}); event.CodeOf(err) != event.CodeInvalid || !strings.Contains(err.Error(), "not recorded") {
		t.Errorf("sent: %v", err)
	}
	if after, err := c.Status(g.ctx); err != nil || after.LastPosition != before.LastPosition {
		t.Errorf("the history ends at %d, before at %d, %v", after.LastPosition, before.LastPosition, err)
	}
}

// A member that goes with a request in hand is replaced by another.
func TestAnotherMemberAnswersForOneThatIsGone(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g, c := newCounter(t)
	asked := make(chan struct{}, 2)
	busy := g.as("ann")
	g.answer(busy, 1, func(ctx context.Context, _ article) (price, error) {
		asked <- struct{}{}
		<-ctx.Done()
		return price{1}, ctx.Err()
	})
	type result struct {
		price price
		err   error
	}
	answered := make(chan result)
	go func() {
		p, err := client.Call(g.ctx, c, askPrice, article{"tea"})
		answered <- result{p, err}
	}()
	<-asked
	g.answer(c, 2, func(context.Context, article) (price, error) { return price{2}, nil })
	if err := busy.Close(); err != nil {
		t.Fatal(err)
	}
	if got := <-answered; got.err != nil || got.price.Total != 2 {
		t.Errorf("got %+v", got)
	}
}
