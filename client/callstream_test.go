package client_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/servertest"
)

// doubled returns a client of a node, one of whose subscriptions doubles numbers.
func doubled(t *testing.T, node string, cfg client.Config) *client.Client {
	t.Helper()
	c, err := client.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	answering, err := client.New(client.Config{Servers: []string{node}})
	if err != nil {
		t.Fatal(err)
	}
	m, err := managers.New("doubling", managers.Config{Concurrency: 16})
	if err != nil {
		t.Fatal(err)
	}
	managers.Handle(m, "doubled", func(_ context.Context, n int) (e managers.Effects, err error) {
		e.Respond(2 * n)
		return e, nil
	})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := m.Run(ctx, answering); err != nil {
			t.Errorf("manager: %v", err)
		}
	})
	t.Cleanup(func() { cancel(); running.Wait(); _ = answering.Close() })
	for _, err := answering.Subscription(ctx, "doubling", client.Linearizable); err != nil && ctx.Err() == nil; {
		_, err = answering.Subscription(ctx, "doubling", client.Linearizable)
	}
	return c
}

// callMany makes many calls at a time, each of which gets its own answer.
func callMany(t *testing.T, c *client.Client) {
	t.Helper()
	var callers sync.WaitGroup
	for i := range 32 {
		callers.Go(func() {
			for n := i; n < 320; n += 32 {
				e := event.Event{Source: "/test", Type: "doubled", Data: fmt.Append(nil, n), DataContentType: "application/json"}
				r, err := c.Call(t.Context(), "", e, client.CallOptions{})
				got := 0
				if err == nil {
					err = json.Unmarshal(r.Data, &got)
				}
				if err != nil || got != 2*n {
					t.Errorf("the double of %d: %d, %v", n, got, err)
					return
				}
			}
		})
	}
	callers.Wait()
}

// counting counts requests by their procedures.
type counting struct {
	http.RoundTripper
	calls, streams atomic.Int64
}

func (c *counting) RoundTrip(r *http.Request) (*http.Response, error) {
	switch {
	case strings.HasSuffix(r.URL.Path, rpcnames.RequestsCallProcedure):
		c.calls.Add(1)
	case strings.HasSuffix(r.URL.Path, rpcnames.RequestsCallStreamProcedure):
		c.streams.Add(1)
	}
	return c.RoundTripper.RoundTrip(r)
}

func TestManyCallsShareAStream(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	counted := &counting{RoundTripper: &http.Transport{Protocols: protocols}}
	node := servertest.Node(t, nil)
	callMany(t, doubled(t, node, client.Config{Servers: []string{node}, HTTPClient: &http.Client{Transport: counted}}))
	if calls, streams := counted.calls.Load(), counted.streams.Load(); calls > 32 || streams != 1 {
		t.Errorf("320 calls took %d requests and %d streams", calls, streams)
	}
}

// A proxy may refuse the stream. The callers notice nothing.
func TestCallsGoByThemselvesWithoutAStream(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	node := servertest.Node(t, nil)
	at, err := url.Parse(node)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(at)
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, rpcnames.RequestsCallStreamProcedure) {
			http.NotFound(w, r)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	front.Config.Protocols = new(http.Protocols)
	front.Config.Protocols.SetUnencryptedHTTP2(true)
	front.Config.Protocols.SetHTTP1(true)
	front.Start()
	t.Cleanup(front.Close)
	callMany(t, doubled(t, node, client.Config{Servers: []string{front.URL}}))
}
