package delivery_test

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// withoutPings returns a client that would wait for a frozen node for ever, if no other node told it.
func withoutPings(t *testing.T, servers ...string) *client.Client {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	c, err := client.New(client.Config{Servers: servers, HTTPClient: &http.Client{Transport: &http.Transport{Protocols: protocols}}})
	harness.Must(t, err)
	t.Cleanup(func() { harness.Must(t, c.Close()) })
	return c
}

// The frozen node keeps the clients' requests in its sockets, and finds them when it goes on.
func TestClientsLeaveAFrozenNodeWithoutDoublesOrStaleReads(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	for round, frozen := range []func() *cluster.Node{
		func() *cluster.Node { return harness.Leader(t, c) },
		func() *cluster.Node { return c.Followers(harness.Leader(t, c))[0] },
	} {
		ctx, name, victim := harness.Within(t, 2*time.Minute), "round-"+strconv.Itoa(round), frozen()
		// Each client is given one address, and learns the others.
		writer, reader := withoutPings(t, victim.URL()), withoutPings(t, victim.URL())
		harness.WaitUntil(t, ctx, func() bool { // a new member's URL is committed a moment after it is ready
			status, err := writer.Status(ctx)
			return err == nil && !slices.ContainsFunc(status.Members, func(m client.Member) bool { return m.APIURL == "" })
		})
		_, err := writer.CreateSubscription(ctx, event.Subscription{Name: name, Filter: event.Filter{Exact: map[string]string{"type": name}}}, managers.Start{})
		harness.Must(t, err)
		_, err = writer.CreateBucket(ctx, name, client.BucketConfig{History: 10})
		harness.Must(t, err)
		write := func(value string) error { // the cluster recognizes a repeated event, but not a repeated put
			_, err := writer.Commit(ctx, client.PutKeyOp(name, name, []byte(value), client.PutOptions{}),
				client.AppendOp(name, event.ExpectAny, event.Event{Source: "/test", Type: name}))
			return err
		}
		harness.Must(t, write("before"))
		_, err = reader.Epoch(ctx) // it knows the members now
		harness.Must(t, err)
		tail := reader.OpenTail(ctx, client.Query{Stream: name})
		if !tail.Next() {
			t.Fatal(tail.Err())
		}
		consuming, stop := context.WithCancel(ctx)
		handled := make(chan event.Revision, 100)
		var running sync.WaitGroup
		running.Go(func() {
			err := withoutPings(t, c.URLs()...).Consume(consuming, name, managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
				handled <- d.Revision
				return managers.Settlement{}
			}})
			if err != nil {
				t.Errorf("consume: %v", err)
			}
		})
		awaitRevision := func(want event.Revision) {
			for got := event.Revision(0); got != want; {
				select {
				case got = <-handled:
				case <-ctx.Done():
					t.Fatalf("revision %d was not delivered", want)
				}
			}
		}
		awaitRevision(1)

		harness.Must(t, victim.Pause())
		harness.Must(t, write("after"))
		if got, err := reader.Bucket(name).Get(ctx, name, client.KeyReadOptions{}); err != nil || string(got.Value) != "after" {
			t.Errorf("read: got %q, %v", got.Value, err)
		}
		if !tail.Next() || tail.Event().Revision != 2 {
			t.Errorf("tail: got revision %d, %v", tail.Event().Revision, tail.Err())
		}
		awaitRevision(2)
		harness.Must(t, victim.Resume())
		harness.Must(t, c.WaitReady(ctx))
		harness.Must(t, write("last"))
		if history, _, err := reader.Bucket(name).History(ctx, name, client.KeyReadOptions{}); err != nil || len(history) != 3 {
			t.Errorf("got %d puts, %v, want 3", len(history), err)
		}
		tail.Close()
		stop()
		running.Wait()
	}
}
