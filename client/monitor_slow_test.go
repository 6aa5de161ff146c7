package client

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// distantFirst is a network without sockets. The first node answers after a delay, the others at once.
type distantFirst struct {
	nodes http.ServeMux
	delay atomic.Int64 // a time.Duration
}

func (d *distantFirst) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Hostname() == "n0.test" {
		select {
		case <-time.After(time.Duration(d.delay.Load())):
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
	w := httptest.NewRecorder()
	d.nodes.ServeHTTP(w, r)
	return w.Result(), nil
}

// distantCluster returns a client of three nodes, whose leader n1 has lost a member. If aliased, the
// cluster knows n0 by another URL than the client does. longCall takes ten seconds.
func distantCluster(t *testing.T, lost string, aliased bool) (c *Client, network *distantFirst, longCall func(context.Context, *nodes.Server) error) {
	cluster := &fakeCluster{t: t, epoch: []byte("0123456789abcdef"), leader: 1, lost: []string{lost}, losing: make(chan struct{})}
	network = new(distantFirst)
	for i, host := range []string{"n0.test", "n1.test", "n2.test"} {
		n := &fakeNode{cluster: cluster, index: i, url: "http://" + host}
		cluster.nodes = append(cluster.nodes, n)
		network.nodes.Handle(host+string(nodes.ClusterStatus), connect.NewUnaryHandler(string(nodes.ClusterStatus), n.status))
		network.nodes.Handle(host+rpcnames.FailoverAwaitLossProcedure, connect.NewUnaryHandler(rpcnames.FailoverAwaitLossProcedure, n.awaitLoss))
	}
	network.nodes.Handle(string(linksSkip), connect.NewUnaryHandlerSimple(string(linksSkip),
		func(ctx context.Context, _ *edriv1.SkipLinkEventRequest) (*edriv1.Link, error) {
			select {
			case <-time.After(10 * time.Second):
			case <-ctx.Done():
			}
			return &edriv1.Link{}, ctx.Err()
		}))
	c = cluster.client(t, Config{HTTPClient: &http.Client{Transport: network}})
	if aliased {
		cluster.nodes[0].url = "http://n0.inner.test"
	}
	return c, network, func(ctx context.Context, n *nodes.Server) error {
		_, err := linksSkip.Call(ctx, n, &edriv1.SkipLinkEventRequest{})
		return err
	}
}

func TestADistantNodeKeepsItsCallsWhileAnotherMemberIsLost(t *testing.T) {
	t.Parallel()
	for _, aliased := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c, network, longCall := distantCluster(t, "n2", aliased)
			network.delay.Store(int64(600 * time.Millisecond))
			if err := longCall(t.Context(), c.cluster.Servers.Any()); err != nil {
				t.Errorf("aliased %v: %v", aliased, err)
			}
		})
	}
}

// The first call is failed before the node has answered. That answer must still arrive.
func TestAMonitorLearnsThatItsNodeHasBecomeSlow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, network, longCall := distantCluster(t, "n0", false)
		n := c.cluster.Servers.Any()
		if _, err := n.AskStatus(t.Context()); err != nil { // the monitor learns the id and a short round trip
			t.Fatal(err)
		}
		network.delay.Store(int64(600 * time.Millisecond))
		if longCall(t.Context(), n) == nil {
			t.Fatal("the monitor has not failed the first call")
		}
		time.Sleep(time.Second)
		if err := longCall(t.Context(), n); err != nil {
			t.Error(err)
		}
	})
}

// The monitor has the node's id from the witness, or from any earlier status. So it need not wait for the node.
func TestALostNodeIsLeftAtOnce(t *testing.T) {
	t.Parallel()
	for _, aliased := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c, network, longCall := distantCluster(t, "n0", aliased)
			n := c.cluster.Servers.Any()
			if aliased {
				if _, err := n.AskStatus(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			network.delay.Store(int64(time.Hour))
			began := time.Now()
			wantCode(t, rpcerr.From(longCall(t.Context(), n)), event.CodeUnavailable)
			if took, want := time.Since(began), nodes.FirstLook+2*c.cluster.MonitorPatience; took > want {
				t.Errorf("aliased %v: took %v, want %v", aliased, took, want)
			}
		})
	}
}
