package push

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// harness is a member between a cluster and a receiver in memory, on virtual time. Its resolver and
// its dialler are fakes, so no packet leaves the process.
type harness struct {
	*testing.T
	managers.Cluster // Subscribe is not called
	member           *Member
	ready            chan struct{} // has a token for each waiting delivery
	conns            chan net.Conn
	closed           chan struct{}
	ended            chan error
	stop             context.CancelFunc

	mu        sync.Mutex
	addresses []string // of the receiver's name
	unplugged bool
	dialled   []string
	waiting   []managers.Delivery // by position
	settled   []managers.Settlement
	last      event.Position
}

// inBubble runs a test with a member that posts to a handler.
func inBubble(t *testing.T, cfg Config, receiver http.HandlerFunc, test func(*harness)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		h := &harness{T: t, ready: make(chan struct{}, 1000), conns: make(chan net.Conn), closed: make(chan struct{}),
			ended: make(chan error, 1), addresses: []string{"10.0.0.7"}}
		target := event.Target{}
		if cfg.Subscription.Target != nil {
			target = *cfg.Subscription.Target
		}
		target.Push = "http://billing.test/hooks/t0ps3cret"
		cfg.Subscription.Name, cfg.Subscription.Target = "bills", &target
		var err error
		if h.member, err = New(cfg); err != nil {
			t.Fatal(err)
		}
		h.member.guard.resolve, h.member.guard.dial = h.resolve, h.dial
		server := &http.Server{Handler: receiver}
		go func() { _ = server.Serve(h) }()
		var ctx context.Context
		ctx, h.stop = context.WithCancel(t.Context())
		go func() {
			h.ended <- h.member.Run(ctx, h)
			close(h.ended)
		}()
		defer func() {
			h.stop()
			if err := <-h.ended; err != nil {
				t.Errorf("Run: %v", err)
			}
			_ = server.Close()
		}()
		test(h)
	})
}

func (h *harness) change(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

func (h *harness) resolve(context.Context, string, string) (found []netip.Addr, _ error) {
	h.change(func() {
		for _, a := range h.addresses {
			found = append(found, netip.MustParseAddr(a))
		}
	})
	return found, nil
}

func (h *harness) dial(_ context.Context, _, address string) (net.Conn, error) {
	var unplugged bool
	h.change(func() { h.dialled, unplugged = append(h.dialled, address), h.unplugged })
	if unplugged {
		return nil, errors.New("connection refused")
	}
	near, far := net.Pipe()
	select {
	case h.conns <- far:
		return near, nil
	case <-h.closed:
		return nil, net.ErrClosed
	}
}

func (h *harness) Accept() (net.Conn, error) {
	select {
	case conn := <-h.conns:
		return conn, nil
	case <-h.closed:
		return nil, net.ErrClosed
	}
}

func (h *harness) Close() error   { close(h.closed); return nil }
func (h *harness) Addr() net.Addr { return &net.TCPAddr{} }

// Consume delivers each event until it has a settlement. It does not retry after a nak.
func (h *harness) Consume(ctx context.Context, _ string, k managers.Consumer) error {
	var handlers sync.WaitGroup
	for range k.Concurrency {
		handlers.Go(func() {
			for ctx.Err() == nil {
				select {
				case <-ctx.Done():
				case <-h.ready:
					h.deliver(k, h.takeOldest())
				}
			}
		})
	}
	handlers.Wait()
	return nil
}

func (h *harness) deliver(k managers.Consumer, d managers.Delivery) {
	ctx := context.Background()
	if k.Await != nil {
		ctx = k.Await(ctx, d)
	}
	ctx, cancel := context.WithTimeout(ctx, k.Timeout)
	defer cancel()
	if s := k.Handle(ctx, d); s.InNode.GivesBack() {
		h.put(d)
	} else {
		h.change(func() { h.settled = append(h.settled, s) })
	}
}

func (h *harness) put(d managers.Delivery) {
	h.change(func() {
		at, _ := slices.BinarySearchFunc(h.waiting, d, func(a, b managers.Delivery) int { return cmp.Compare(a.Position, b.Position) })
		h.waiting = slices.Insert(h.waiting, at, d)
	})
	h.ready <- struct{}{}
}

// takeOldest chooses as the leader does. The caller has taken a token of ready.
func (h *harness) takeOldest() (d managers.Delivery) {
	h.change(func() { d, h.waiting = h.waiting[0], h.waiting[1:] })
	return d
}

// send delivers events, and waits until nothing moves.
func (h *harness) send(events ...event.Event) {
	for _, e := range events {
		h.last++
		h.put(managers.Delivery{Recorded: event.Recorded{Event: e, Position: h.last, Revision: 1, Stream: "orders"}, Subscription: "bills", Generation: 7})
	}
	synctest.Wait()
}

// want checks how many events are acknowledged and how many attempts have failed, and returns the settlements.
func (h *harness) want(acks, naks int) (all []managers.Settlement) {
	h.Helper()
	synctest.Wait()
	h.change(func() { all = slices.Clone(h.settled) })
	count := map[managers.Verb]int{}
	for _, s := range all {
		count[s.Verb]++
	}
	if count[managers.Ack] != acks || count[managers.Nak] != naks || len(all) != acks+naks {
		h.Fatalf("got the settlements %+v, want %d acks and %d naks", all, acks, naks)
	}
	return all
}

var order = event.Event{ID: "o-1", Source: "/shop", Type: "order.placed", DataContentType: "application/json", Data: []byte(`{"total":3}`)}

func orders(n int) []event.Event { return slices.Repeat([]event.Event{order}, n) }
