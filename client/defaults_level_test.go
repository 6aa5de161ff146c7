package client

import (
	"errors"
	"sync"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

func TestUnknownDefaultsAreRefused(t *testing.T) {
	t.Parallel()
	_, err := New(Config{Defaults: "0.99"})
	wantCode(t, err, event.CodeInvalid)
}

func TestDeclaredDefaultsNeedTheirFeatureLevel(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cluster, ctx := newFakeCluster(t, 1), testContext(t)
	cluster.with(func() { cluster.level = 6 })
	mustAppend(t, cluster.client(t, Config{Defaults: "0.6"}), "s", "1")
	c := cluster.client(t, Config{Defaults: "0.7"})
	var calls sync.WaitGroup
	for name, call := range map[string]func() (any, error){
		"Append":    func() (any, error) { return c.Append(ctx, "s", event.ExpectAny, testEvent("2")) },
		"Producer":  func() (any, error) { return c.Producer(ctx, "p") },
		"Call":      func() (any, error) { return c.Call(ctx, "s", testEvent("3"), CallOptions{}) },
		"Epoch":     func() (any, error) { return c.Epoch(ctx) },
		"ReadKey":   func() (any, error) { return c.ReadKey(ctx, "b", "k") },
		"Work":      func() (any, error) { return c.Work(ctx, workflows.Worker{}) },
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
			if e, ok := errors.AsType[*defaults.LevelError](err); !ok || e.Has != 6 || e.Needed != 7 || event.CodeOf(err) != event.CodeInvalid {
				t.Errorf("%s: got %v, want an error with both levels", name, err)
			}
		})
	}
	calls.Wait()
	if _, err := c.Status(ctx); err != nil {
		t.Error(err)
	}
	cluster.with(func() { cluster.level = 7 })
	mustAppend(t, c, "s", "4")
}
