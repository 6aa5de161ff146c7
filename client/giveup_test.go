package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// holdingNode holds each call for a minute and then loses its connection, four times in all.
type holdingNode struct {
	leader string // as its status says
	held   atomic.Int32
}

func (n *holdingNode) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	switch {
	case r.URL.Path == rpcnames.ClusterStatusProcedure:
		body, _ = proto.Marshal(&edriv1.StatusResponse{Version: "0.8", LeaderId: n.leader, Epoch: make([]byte, 16)})
	case n.held.Add(1) <= 4:
		time.Sleep(time.Minute)
		return nil, errors.New("connection reset")
	}
	return &http.Response{
		StatusCode: http.StatusOK, ProtoMajor: 2, Request: r,
		Header: http.Header{"Content-Type": {r.Header.Get("Content-Type")}}, Body: io.NopCloser(bytes.NewReader(body)),
	}, nil
}

// GiveUpAfter counts the time without a server, not the time in which a working node holds a wait.
func TestALongWaitOutlivesBrokenConnections(t *testing.T) {
	t.Parallel()
	for name, wait := range map[string]func(context.Context, *Client) error{
		"WaitRun": func(ctx context.Context, c *Client) error {
			_, err := c.WaitRun(ctx, RunID{ID: "r"})
			return err
		},
		"WaitHandled": func(ctx context.Context, c *Client) error {
			_, err := c.WaitHandled(ctx, "s", 1)
			return err
		},
		"UpdateRun": func(ctx context.Context, c *Client) error {
			_, err := c.UpdateRun(ctx, RunID{ID: "r"}, "", "u", nil)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				for _, node := range []*holdingNode{{leader: "n1"}, {}} {
					c, err := New(Config{Servers: []string{"http://127.0.0.1:1"}, HTTPClient: &http.Client{Transport: node}, GiveUpAfter: 10 * time.Second})
					if err != nil {
						t.Fatal(err)
					}
					if err := wait(t.Context(), c); (err == nil) != (node.leader != "") {
						t.Errorf("with the leader %q, after %d tries: got %v", node.leader, node.held.Load(), err)
					}
					_ = c.Close()
				}
			})
		})
	}
}

// The time in which a client has nothing to send is no outage.
func TestAnIdleClientForgetsItsLastBrokenConnection(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const giveUpAfter = 3 * time.Second
	cluster := newFakeCluster(t, 1)
	var refuse atomic.Bool
	var conn atomic.Pointer[context.Context]
	cluster.nodes[0].stop()
	cluster.nodes[0].heard = func(r *http.Request) {
		if r.URL.Path == rpcnames.EventsCommitStreamProcedure {
			conn.Store(new(r.Context()))
		}
	}
	cluster.nodes[0].start("127.0.0.1:0")
	cluster.mu.Lock()
	cluster.judge = func(*fakeNode, *edriv1.Commit) verdict {
		if refuse.Swap(false) {
			return dropBefore
		}
		return execute
	}
	cluster.mu.Unlock()
	c, ctx := cluster.client(t, Config{GiveUpAfter: giveUpAfter}), testContext(t)
	if _, err := c.Append(ctx, "s", event.ExpectAny, requestEvent()); err != nil {
		t.Fatal(err)
	}
	_ = cut(*conn.Load())
	time.Sleep(3 * giveUpAfter)
	refuse.Store(true)
	if _, err := c.Append(ctx, "s", event.ExpectAny, requestEvent()); err != nil {
		t.Errorf("the append after a pause: %v", err)
	}
}
