package scale

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/sample"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// receivePushes creates a push subscription for the stored events, and is its receiver.
func (j Job) receivePushes(ctx context.Context) (int, error) {
	ctx, stop := context.WithTimeout(ctx, time.Minute)
	defer stop()
	var seen sync.Map
	var received atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // the node repeats a push that breaks
		if _, again := seen.LoadOrStore(r.Header.Get("Webhook-Id"), true); !again && received.Add(1) == int64(j.N) {
			stop()
		}
	}))
	defer server.Close()
	s := event.Subscription{Name: j.Name, Filter: event.Filter{Exact: map[string]string{"type": j.Name}}, Target: &event.Target{Push: server.URL}}
	if _, err := j.Client.CreateSubscription(ctx, s, managers.Start{First: true}); err != nil {
		return 0, err
	}
	<-ctx.Done()
	return int(received.Load()), nil
}

// fillTunnels opens tunnels that no handler takes.
func (j Job) fillTunnels(ctx context.Context) error {
	if err := errors.Join(j.subscribe(ctx, j.Name, j.Name), j.subscribe(ctx, "talks", "bench.talk")); err != nil {
		return err
	}
	return errorOf(j.rpcForEach(ctx, "Tunnels/Open", func(item string) object {
		return object{"key": item, "ticket": sample.Order(16), "kept": true, "stream": item, "event": eventObject(item, j.Name)}
	}))
}

func (j Job) listTunnels(ctx context.Context) (int, error) { return count(j.Client.Tunnels(ctx, true)) }

var talks = schema.Tunnel[json.RawMessage, json.RawMessage]("bench.talk")

// answerTunnels reads all messages of a caller, and then sends as many. It sends further messages, as many as the opening event says.
func (j Job) answerTunnels(ctx context.Context) error {
	m, err := managers.New("talks", managers.Config{Existing: true})
	if err != nil {
		return err
	}
	managers.HandleTunnel(m, talks, func(_ context.Context, t *managers.Tunnel[json.RawMessage, json.RawMessage]) error {
		var further int
		received, err := count(t.Receive())
		if err := errors.Join(err, json.Unmarshal(t.First(), &further)); err != nil {
			return err
		}
		return errorOf(each(received+further, 1, func(int) error { return t.Send(sample.Order(itemBytes)) }))
	})
	return m.Run(ctx, j.Client)
}

// talk returns the call that sends a message for each item through a tunnel, and counts the answers.
func talk(kept bool) Call {
	return func(j Job, ctx context.Context) (int, error) {
		t, err := client.OpenTunnel(ctx, j.Client, talks, json.RawMessage("0"), client.TunnelOptions{Kept: kept})
		if err != nil {
			return 0, err
		}
		defer t.Close()
		_, err = each(j.N, 1, func(int) error { return t.Send(sample.Order(itemBytes)) })
		if err := errors.Join(err, t.CloseSend()); err != nil {
			return 0, err
		}
		return count(t.Receive())
	}
}

// atOther returns a function that calls f with a client of the second cluster.
func atOther(f func(Job, context.Context) error) func(Job, context.Context) error {
	return func(j Job, ctx context.Context) (err error) {
		j.Client, err = client.New(client.Config{Servers: []string{j.Other}})
		if err != nil {
			return err
		}
		defer j.Client.Close()
		return f(j, ctx)
	}
}

// awaitEvents waits until the cluster has an event for each item.
func (j Job) awaitEvents(ctx context.Context) error {
	return errorOf(count(j.Client.Tail(ctx, client.Query{StreamPrefix: j.Name + "/", From: 1, Limit: uint64(j.N)})))
}
