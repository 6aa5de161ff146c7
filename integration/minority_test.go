package integration

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// callsThatNeedALeader has a call for each of the client's ways to retry.
var callsThatNeedALeader = map[string]func(context.Context, *client.Client) error{
	"append": func(ctx context.Context, c *client.Client) error {
		_, err := c.Append(ctx, "s", event.ExpectAny, event.Event{Source: "/test", Type: "t"})
		return err
	},
	"call": func(ctx context.Context, c *client.Client) error {
		_, err := c.Call(ctx, "", event.Event{Source: "/test", Type: "t"}, client.CallOptions{})
		return err
	},
	"get": func(ctx context.Context, c *client.Client) error {
		_, err := c.Bucket("b").Get(ctx, "k", client.KeyReadOptions{})
		return err
	},
	"watch": func(ctx context.Context, c *client.Client) error {
		w := c.Bucket("b").Watch(ctx, client.WatchOptions{})
		defer w.Close()
		w.Next()
		return w.Err()
	},
	"read": func(ctx context.Context, c *client.Client) error {
		for _, err := range c.Read(ctx, client.Query{Consistency: client.Linearizable}) {
			return err
		}
		return nil
	},
	"consume": func(ctx context.Context, c *client.Client) error {
		return c.Consume(ctx, "sub", managers.Consumer{
			Handle: func(context.Context, managers.Delivery) managers.Settlement { return managers.Settlement{} },
		})
	},
}

// Two of three nodes refuse connections, so most tries end that way. The third knows the real reason.
func TestWithoutAMajorityErrorsSayThatThereIsNoLeader(t *testing.T) {
	t.Parallel()
	c := start(t, 3)
	ctx := within(t, time.Minute)
	left := c.Followers(leader(t, c))[0]
	for _, n := range c.Followers(left) {
		must(t, n.Kill())
	}
	const reason = "no leader is known"
	tells := func(err error) bool { return strings.Contains(fmt.Sprint(err), reason) }
	waitUntil(t, ctx, func() bool { return tells(left.Ready(ctx)) })

	var calls sync.WaitGroup
	for name, call := range callsThatNeedALeader {
		for range 4 { // which server is asked last is chance
			cl, err := client.New(client.Config{Servers: c.URLs(), GiveUpAfter: 4 * time.Second})
			must(t, err)
			calls.Go(func() {
				defer cl.Close()
				if err := call(ctx, cl); !tells(err) {
					t.Errorf("%s: got %v, want %q", name, err, reason)
				}
			})
		}
	}
	calls.Wait()
}
