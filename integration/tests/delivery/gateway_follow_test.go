package delivery_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
)

// follower follows the stream of orders, or a live page, as a browser does. After a broken connection
// it tries another gateway.
type follower struct {
	begun chan struct{} // closed once it has a place from which it goes on

	mu     sync.Mutex
	last   string // the id of the last message
	orders []int
	block  string // of the page
}

// followOrders returns followers that have begun. They end with ctx.
func followOrders(ctx context.Context, t *testing.T, gateways []gateway, path string, n int) []*follower {
	t.Helper()
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	t.Cleanup(func() { cancel(); running.Wait() })
	var all []*follower
	for i := range n {
		f := &follower{begun: make(chan struct{})}
		all = append(all, f)
		running.Go(func() {
			for at := i; ctx.Err() == nil; at++ {
				if err := f.listen(ctx, gateways[at%len(gateways)].url+path); err != nil {
					t.Errorf("follower %d: %v", i, err)
					return
				}
				time.Sleep(20 * time.Millisecond) // as a browser waits
			}
		})
		select {
		case <-f.begun:
		case <-ctx.Done():
			t.Fatalf("follower %d has not begun", i)
		}
	}
	return all
}

// listen takes messages until the connection breaks. The error says that events are missing.
func (f *follower) listen(ctx context.Context, url string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	r.Header.Set("Accept", "text/event-stream")
	f.mu.Lock()
	r.Header.Set("Last-Event-ID", f.last)
	f.mu.Unlock()
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil // it tries again
	}
	defer response.Body.Close()
	message := map[string]string{}
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if name, value, _ := strings.Cut(lines.Text(), ": "); lines.Text() != "" {
			message[name] = value
			continue
		}
		if message["event"] == "reset" {
			return fmt.Errorf("events are missing: %s", message["data"])
		}
		if err := f.take(message["id"], message["data"]); err != nil {
			return err
		}
		clear(message)
	}
	return nil
}

func (f *follower) take(id, data string) error {
	var e struct {
		Data  struct{ N int }
		Block string
	}
	if data != "" {
		if err := json.Unmarshal([]byte(data), &e); err != nil {
			return fmt.Errorf("read %s: %w", data, err)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if id != "" && f.last == "" {
		close(f.begun)
	}
	if id != "" {
		f.last = id
	}
	if data != "" {
		f.orders, f.block = append(f.orders, e.Data.N), e.Block
	}
	return nil
}

// hasAll waits until the follower has as many orders as there are, and checks that they are the same.
func (f *follower) hasAll(ctx context.Context, t *testing.T, want []int) {
	t.Helper()
	var got []int
	harness.WaitUntil(t, ctx, func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		got = slices.Clone(f.orders)
		return len(got) >= len(want) || t.Failed()
	})
	if !slices.Equal(got, want) {
		t.Errorf("a follower has seen %d orders in another order than the stream has its %d: %v, want %v", len(got), len(want), got, want)
	}
}

// shows waits until the follower's page shows an order.
func (f *follower) shows(ctx context.Context, t *testing.T, order int) {
	t.Helper()
	harness.WaitUntil(t, ctx, func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.block == fmt.Sprint(order) || t.Failed()
	})
}
