package sdk_test

import (
	"context"
	"fmt"
	"strings"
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
	slow.Test(t)
	t.Parallel()
	c, ctx := startMinority(t), harness.Within(t, time.Minute)
	var calls sync.WaitGroup
	for name, call := range callsThatNeedALeader {
		for range 4 { // which server is asked last is chance
			cl, err := client.New(client.Config{Servers: c.URLs(), GiveUpAfter: 4 * time.Second})
			harness.Must(t, err)
			calls.Go(func() {
				defer cl.Close()
				wantOutage(t, c, fmt.Sprint(name, ": ", call(ctx, cl)))
			})
		}
	}
	wantOutage(t, c, harness.Edri(t, strings.Join(c.URLs(), ","), nil, "events", "append", "--type", "t", "--timeout", "4s").Stderr)
	calls.Wait()
}

func (d sdkDriver) explainsOutage(t *testing.T) {
	c := startMinority(t)
	wantOutage(t, c, d.with("EDRI_URL="+strings.Join(c.URLs(), ",")).call(t, "fail", "s"))
}

const noLeader = "no leader is known"

// startMinority returns three nodes of which one follower is left.
func startMinority(t *testing.T) *cluster.Cluster {
	c, ctx := harness.Start(t, 3), harness.Within(t, time.Minute)
	left := c.Followers(harness.Leader(t, c))[0]
	for _, n := range c.Followers(left) {
		harness.Must(t, n.Kill())
	}
	harness.WaitUntil(t, ctx, func() bool { return strings.Contains(fmt.Sprint(left.Ready(ctx)), noLeader) })
	return c
}

// wantOutage expects each node's answer, and the incident's page.
func wantOutage(t *testing.T, c *cluster.Cluster, got string) {
	t.Helper()
	for _, want := range append(c.URLs(), noLeader, "docs/incidents/no-leader.md") {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %q in it", got, want)
		}
	}
}
