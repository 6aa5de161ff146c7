package client_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// awaited returns the next value of a channel, or fails the test when ctx ends.
func awaited[T any](t *testing.T, ctx context.Context, values <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-values:
	case <-ctx.Done():
		t.Fatal("waited in vain")
	}
	return v
}

func TestADeletedSubscriptionEndsOnlyItsManager(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		direct := newClient(t, client.Config{Servers: []string{c.url}})
		handled := make(chan string, 10)
		run := func(name string) <-chan error {
			m, err := managers.New(name, managers.Config{Start: managers.Start{First: true}, Logger: slog.New(slog.DiscardHandler)})
			succeed(t, err)
			managers.Handle(m, "placed", func(context.Context, struct{}) (managers.Effects, error) {
				handled <- name
				return managers.Effects{}, nil
			})
			ended := make(chan error, 1)
			go func() { ended <- m.Run(ctx, direct) }()
			return ended
		}
		place := func() {
			succeed(t, errorOf(c.Append(ctx, "s", event.ExpectAny, event.Event{Source: "/test", Type: "placed", Data: []byte("{}")})))
		}
		mail, billing := run("mail"), run("billing")
		place()
		awaited(t, ctx, handled)
		awaited(t, ctx, handled)
		succeed(t, c.DeleteSubscription(ctx, "mail"))
		if err := awaited(t, ctx, mail); event.CodeOf(err) != event.CodeNotFound || !errors.Is(err, managers.ErrDeleted) {
			t.Errorf("Run returns %v", err)
		}
		place()
		if name := awaited(t, ctx, handled); name != "billing" {
			t.Errorf("%s has handled the next event", name)
		}
		succeed(t, c.DeleteSubscription(ctx, "billing"))
		_ = awaited(t, ctx, billing)
	})
}

func TestConsumeDoesNotWaitForHungHandlers(t *testing.T) {
	const timeout = 50 * time.Millisecond
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		direct := newClient(t, client.Config{Servers: []string{c.url}})
		began, release := make(chan struct{}, 100), make(chan struct{})
		defer close(release)
		consume := func(ctx context.Context, name string) <-chan error {
			succeed(t, c.Subscribe(ctx, event.Subscription{Name: name, AckWait: time.Hour}, managers.Start{Now: true}))
			ended := make(chan error, 1)
			go func() {
				ended <- direct.Consume(ctx, name, managers.Consumer{
					Concurrency: 2, Timeout: timeout, Grace: timeout,
					Handle: func(context.Context, managers.Delivery) managers.Settlement {
						began <- struct{}{}
						<-release
						return managers.Settlement{}
					},
				})
			}()
			return ended
		}
		goesOn := func(ended <-chan error) {
			t.Helper()
			select {
			case err := <-ended:
				t.Fatalf("Consume has returned %v", err)
			case <-time.After(10 * timeout):
			}
		}
		stopping, stop := context.WithCancel(ctx)
		defer stop()
		stopped, stalled := consume(stopping, "stopped"), consume(ctx, "stalled")
		appendOne(t, c.Client)
		awaited(t, ctx, began)
		awaited(t, ctx, began)
		goesOn(stalled) // one of its two slots is free

		stop()
		succeed(t, awaited(t, ctx, stopped))

		appendOne(t, c.Client)
		awaited(t, ctx, began)
		if err := awaited(t, ctx, stalled); event.CodeOf(err) != event.CodeDeadlineExceeded {
			t.Errorf("Consume returns %v", err)
		}
	})
}

func TestAWatchReportsEveryLaterWrite(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		appendOne(t, c.Client)
		down := httptest.NewServer(http.NotFoundHandler())
		down.Close()
		c.moveTo(down.URL)
		time.AfterFunc(time.Second, func() { c.moveTo(c.url) })
		bucket := c.Bucket("default")
		w := bucket.Watch(ctx, client.WatchOptions{})
		c.moveTo(c.url)
		succeed(t, errorOf(bucket.Put(ctx, "first", nil, client.PutOptions{})))
		if !w.Next() {
			t.Fatal(w.Err())
		}
		succeed(t, errorOf(bucket.Put(ctx, "second", nil, client.PutOptions{})))
		for len(w.Changes()) == 0 {
			if !w.Next() {
				t.Fatal(w.Err())
			}
		}
		if key := w.Changes()[0].Key; key != "first" {
			t.Errorf("the first change is of the key %s", key)
		}

		go func() { _ = c.Close() }()
		for w.Next() {
		}
		if !errors.Is(w.Err(), client.ErrClosed) {
			t.Errorf("after Close, the watch ends with %v", w.Err())
		}
	})
}
