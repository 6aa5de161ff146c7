package client

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// awaitLoss answers as soon as the cluster has lost the member.
func (n *fakeNode) awaitLoss(ctx context.Context, r *connect.Request[edriv1.AwaitLossRequest]) (*connect.Response[edriv1.AwaitLossResponse], error) {
	c := n.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.questions++; c.losing == nil {
		return nil, connect.NewError(connect.CodeUnimplemented, nil)
	}
	for len(c.lost) == 0 || r.Msg.ServerId != "" && !slices.Contains(c.lost, r.Msg.ServerId) {
		losing := c.losing
		c.mu.Unlock()
		select {
		case <-losing:
		case <-ctx.Done():
		}
		if c.mu.Lock(); ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	return connect.NewResponse(&edriv1.AwaitLossResponse{Lost: c.lost, LeaderUrl: c.nodes[c.leader].url}), nil
}

// loseFirst makes the second node the leader, which does not hear the first.
func (c *fakeCluster) loseFirst() {
	c.with(func() {
		close(c.losing)
		c.leader, c.lost, c.losing = 1, []string{"n0"}, make(chan struct{})
	})
}

// muted is a client's network, in which the first node's answers can be dropped. It has no pings, so
// only a monitor ends a wait.
type muted struct {
	address string
	on      atomic.Bool
}

type mutedConn struct {
	net.Conn
	on *atomic.Bool
}

func (c mutedConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.on.Load() {
			return n, err
		}
	}
}

func (m *muted) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err == nil && address == m.address {
		conn = mutedConn{conn, &m.on}
	}
	return conn, err
}

// watchedCluster returns a cluster that reports losses, and a client that is given only the first node.
func watchedCluster(t *testing.T) (*fakeCluster, *Client, *muted) {
	cluster := newFakeCluster(t, 3)
	cluster.with(func() { cluster.losing = make(chan struct{}) })
	network, protocols := &muted{address: cluster.nodes[0].url[len("http://"):]}, new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	c := cluster.client(t, Config{
		Servers:    []string{cluster.nodes[0].url},
		HTTPClient: &http.Client{Transport: &http.Transport{Protocols: protocols, DialContext: network.dial}},
	})
	c.cluster.SilenceAfter = time.Hour
	return cluster, c, network
}

func TestEveryCallLeavesALostNodeAndNoWriteIsDoubled(t *testing.T) {
	t.Parallel()
	cluster, c, network := watchedCluster(t)
	ctx := testContext(t)
	mustAppend(t, c, "s", "1")
	tail := c.OpenTail(ctx, Query{})
	defer tail.Close()
	if !tail.Next() {
		t.Fatal(tail.Err())
	}
	sub := cluster.subscribe("sub", 0)
	consume(t, c, managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement { return managers.Settlement{} }})
	cluster.eventually(t, "the member joins", func() bool { return len(sub.members) == 1 })
	var first *fakeMember
	cluster.with(func() {
		for first = range sub.members {
		}
	})

	network.on.Store(true)
	var calls sync.WaitGroup
	calls.Go(func() {
		if _, err := c.Append(ctx, "s", event.ExpectAny, testEvent("2")); err != nil {
			t.Errorf("append: %v", err)
		}
	})
	calls.Go(func() {
		if !tail.Next() || tail.Event().ID != "2" {
			t.Errorf("tail: got %q, %v", tail.Event().ID, tail.Err())
		}
	})
	calls.Go(func() {
		if _, err := c.Bucket("b").Get(ctx, "k", KeyReadOptions{}); err != nil {
			t.Errorf("get: %v", err)
		}
	})
	calls.Go(func() {
		if _, err := c.Status(ctx); err != nil {
			t.Errorf("status: %v", err)
		}
	})
	cluster.eventually(t, "the lost node executes the append", func() bool { return len(cluster.events) == 2 })
	cluster.loseFirst()
	calls.Wait()
	cluster.eventually(t, "the member joins again", func() bool { return len(sub.members) == 1 && !sub.members[first] })
	if n := cluster.count()["2"]; n != 1 {
		t.Errorf("the event is there %d times", n)
	}
}

// The node may have executed the call, so the client must neither repeat it nor report a failure.
func TestACallThatMustNotRepeatHasAnUnknownOutcomeAtALostNode(t *testing.T) {
	t.Parallel()
	cluster, c, network := watchedCluster(t)
	mustAppend(t, c, "s", "1")
	network.on.Store(true)
	tries := 0
	wantCode(t, c.cluster.Once(testContext(t), func(ctx context.Context, n *nodes.Server) error {
		if tries++; tries == 1 {
			cluster.loseFirst()
		}
		_, err := nodes.ClusterStatus.Call(ctx, n, &edriv1.StatusRequest{})
		return err
	}), event.CodeOutcomeUnknown)
}

// A silent node keeps its requests while its cluster hears it. The client asks one question, and waits.
func TestAMonitorNeitherPollsNorLeavesASlowNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cluster, c, network := watchedCluster(t)
	mustAppend(t, c, "s", "1")
	cluster.eventually(t, "the question", func() bool { return cluster.questions > 0 })
	network.on.Store(true)
	ctx, cancel := context.WithTimeout(t.Context(), 10*nodes.FirstLook)
	defer cancel()
	if _, err := c.Append(ctx, "s", event.ExpectAny, testEvent("2")); err == nil {
		t.Error("the client has left the node")
	}
	cluster.with(func() {
		if cluster.questions != 1 || cluster.commits > 2 {
			t.Errorf("got %d questions and %d commits, want 1 and 2", cluster.questions, cluster.commits)
		}
	})
}

// An operator must be able to talk to a node that is cut off from the others.
func TestANodeThatAnswersIsKeptAlthoughItsClusterHasLostIt(t *testing.T) {
	t.Parallel()
	cluster, c, _ := watchedCluster(t)
	c.cluster.MonitorPatience = time.Minute
	mustAppend(t, c, "s", "1")
	cluster.loseFirst()
	cluster.eventually(t, "several questions", func() bool { return cluster.questions > 2 })
	if got := c.cluster.Servers.Any().URL; got != cluster.nodes[0].url {
		t.Errorf("the client has moved to %s", got)
	}
}
