package client

import (
	"errors"
	"sync"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

func TestUnknownDefaultsAreRefused(t *testing.T) {
	t.Parallel()
	for _, declared := range []string{"0.6", "0.99"} {
		_, err := New(Config{Defaults: declared})
		wantCode(t, err, event.CodeInvalid)
	}
}

func TestCallsFailUntilTheNodesAreUpgraded(t *testing.T) {
	t.Parallel()
	cluster, ctx := newFakeCluster(t, 1), testContext(t)
	cluster.with(func() { cluster.version = "v0.7.0" })
	mustAppend(t, cluster.client(t, Config{AllowOlderNodes: true}), "s", "1")
	c := cluster.client(t, Config{})
	var calls sync.WaitGroup
	for name, call := range map[string]func() (any, error){
		"Append":    func() (any, error) { return c.Append(ctx, "s", event.ExpectAny, testEvent("2")) },
		"Producer":  func() (any, error) { return c.Producer(ctx, "p") },
		"Call":      func() (any, error) { return c.Call(ctx, "s", testEvent("3"), CallOptions{}) },
		"Epoch":     func() (any, error) { return c.Epoch(ctx) },
		"ReadKey":   func() (any, error) { return c.ReadKey(ctx, "b", "k") },
		"Work":      func() (any, error) { return c.Work(ctx, run.Worker{}) },
		"Subscribe": func() (any, error) { return nil, c.Subscribe(ctx, event.Subscription{Name: "s"}, managers.Start{}) },
		"Consume":   func() (any, error) { return nil, c.Consume(ctx, "s", managers.Consumer{}) },
		"Read": func() (any, error) {
			r := c.OpenRead(ctx, Query{})
			return r.Next(), r.Err()
		},
		"Watch": func() (any, error) {
			w := c.Bucket("b").Watch(ctx, WatchOptions{From: 1})
			return w.Next(), w.Err()
		},
	} {
		calls.Go(func() {
			_, err := call()
			if e, ok := errors.AsType[*defaults.OldNodeError](err); !ok || e.URL != cluster.nodes[0].url || event.CodeOf(err) != event.CodeInvalid {
				t.Errorf("%s: got %v, want an error that names the node", name, err)
			}
		})
	}
	calls.Wait()
	if _, err := c.Status(ctx); err != nil {
		t.Error(err)
	}
	cluster.with(func() { cluster.version = "v0.8.0" })
	mustAppend(t, c, "s", "4")
}

func TestTheVersionIsCheckedOnce(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"v0.8.0", "0.8"} { // the second is for a caller without the right to read the status
		cluster := newFakeCluster(t, 1)
		cluster.with(func() { cluster.version = version })
		c := cluster.client(t, Config{})
		mustAppend(t, c, "s", "1")
		cluster.with(func() { cluster.version = "v0.7.0" })
		mustAppend(t, c, "s", "2")
	}
}
