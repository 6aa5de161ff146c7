package server

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

type (
	textHandler = managers.Tunnel[string, string]
	textCaller  = client.Tunnel[string, string]
)

// tunneler opens and serves tunnels, each of a new type.
type tunneler struct {
	*testing.T
	ctx             context.Context
	caller, handler *client.Client
}

var tunnelTypes atomic.Int64

// serveTunnels runs a manager until stop is called or the test ends. It returns once the subscription exists.
func serveTunnels[In, Out any](t tunneler, typ schema.Tunnel[In, Out], cfg managers.Config, h func(context.Context, *managers.Tunnel[In, Out]) error) (stop func()) {
	t.Helper()
	cfg.Existing, cfg.Logger = true, cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	cfg.Grace = time.Millisecond
	s := cfg.Subscription
	s.Name, s.Filter = string(typ), event.Filter{Exact: map[string]string{"type": string(typ)}}
	if s.Backoff == nil {
		s.Backoff = []time.Duration{time.Millisecond}
	}
	if err := t.handler.Subscribe(t.ctx, s, managers.Start{Now: true}); err != nil {
		t.Fatal(err)
	}
	m := must[*managers.Manager](t.T)(managers.New(string(typ), cfg))
	managers.HandleTunnel(m, typ, h)
	ctx, cancel := context.WithCancel(t.ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = m.Run(ctx, t.handler) // a revoked token ends it
	}()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return stop
}

func newTunnelType[In, Out any]() schema.Tunnel[In, Out] {
	return schema.Tunnel[In, Out](fmt.Sprint("talk.", tunnelTypes.Add(1)))
}

// serve serves a new type of tunnels.
func (t tunneler) serve(h func(context.Context, *textHandler) error) schema.Tunnel[string, string] {
	t.Helper()
	typ := newTunnelType[string, string]()
	serveTunnels(t, typ, managers.Config{Subscription: event.Subscription{MaxDeliver: 3}}, h)
	return typ
}

func (t tunneler) open(typ schema.Tunnel[string, string], o client.TunnelOptions) *textCaller {
	t.Helper()
	return must[*textCaller](t.T)(client.OpenTunnel(t.ctx, t.caller, typ, "first", o))
}

func (t tunneler) ok(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// echoes sends a message and expects it back.
func (t tunneler) echoes(c *textCaller, message string) {
	t.Helper()
	t.ok(c.Send(message))
	if got, err := c.Next(); got != message || err != nil {
		t.Fatalf("the echo is %q, %v, want %q", got, err, message)
	}
}

// receives expects these messages and then a good end.
func (t tunneler) receives(c *textCaller, want ...string) {
	t.Helper()
	var got []string
	for m, err := range c.Receive() {
		t.ok(err)
		got = append(got, m)
	}
	if err := c.Wait(); !slices.Equal(got, want) || err != nil {
		t.Fatalf("received %q and the outcome %v, want %q", got, err, want)
	}
}

func (t tunneler) events(stream string) (list []event.Recorded) {
	t.Helper()
	for e, err := range t.caller.Read(t.ctx, client.Query{Stream: stream}) {
		t.ok(err)
		list = append(list, e)
	}
	return list
}

func echoText(_ context.Context, t *textHandler) error {
	for m, err := range t.Receive() {
		if err != nil {
			return err
		}
		if err := t.Send(m); err != nil {
			return err
		}
	}
	return nil
}
