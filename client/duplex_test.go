package client

import (
	"bytes"
	"context"
	"net/http"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
)

// streamUses has a call for each two-way procedure that waits for a frame until ctx ends. Deliver owes
// nothing before a delivery; see TestSettlementsWithoutAResultAreSentAgain.
var streamUses = map[string]struct {
	anyTime bool // a working node may be silent for any time
	use     func(ctx context.Context, c *Client)
}{
	rpcnames.EventsCommitStreamProcedure: {false, func(ctx context.Context, c *Client) {
		_, _ = c.Append(ctx, "s", event.ExpectAny, event.Event{ID: "1", Source: "/test", Type: "t"})
	}},
	rpcnames.KeysGetStreamProcedure: {false, func(ctx context.Context, c *Client) {
		_, _ = c.reads.get(ctx, "b", "k")
	}},
	rpcnames.RequestsCallStreamProcedure: {true, func(ctx context.Context, c *Client) {
		calls := c.cluster.CallsOf(c.cluster.Servers.Any())
		for range nodes.FewCalls + 1 { // the last call opens the stream
			go func() { _, _ = calls.Call(ctx, &nodes.SendFrame{}) }()
		}
	}},
	rpcnames.WorkflowsWaitManyProcedure: {true, func(ctx context.Context, c *Client) {
		_, _ = c.RunWaiter().Wait(ctx, RunID{ID: "r"})
	}},
	rpcnames.WorkflowsWorkProcedure: {true, func(ctx context.Context, c *Client) {
		if s, err := c.Work(ctx, run.Worker{}); err == nil {
			_, _ = s.Receive()
		}
	}},
}

// The client gives up a silent stream of each kind, but not while a frame may take any time and the
// node knows a leader. No goroutine of a stream outlives the client.
func TestSilentStreamsAreGivenUp(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for procedure, s := range streamUses {
		t.Run(procedure[strings.LastIndex(procedure, "/")+1:], func(t *testing.T) {
			t.Parallel()
			cluster := newFakeCluster(t, 1)
			node, aborted := cluster.nodes[0], make(chan struct{}, 1)
			node.stop()
			node.heard = func(r *http.Request) {
				if r.URL.Path == rpcnames.RequestsCallProcedure {
					<-r.Context().Done()
				}
				if r.URL.Path == procedure {
					<-r.Context().Done()
					select {
					case aborted <- struct{}{}:
					default:
					}
				}
			}
			node.start("127.0.0.1:0")
			c := cluster.client(t, Config{})
			c.cluster.SilenceAfter = 10 * time.Millisecond
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
			defer cancel()
			go pprof.Do(ctx, pprof.Labels("test", t.Name()), func(ctx context.Context) { s.use(ctx, c) })
			if s.anyTime {
				for range 6 { // at most two questions are for locating the leader
					select {
					case <-cluster.asked:
					case <-aborted:
						t.Fatal("the stream is given up although its node knows a leader")
					case <-ctx.Done():
						t.Fatal("the node is not asked for its status")
					}
				}
				if !runsAStream(t) {
					t.Error("runsAStream does not find the open stream")
				}
				cluster.with(func() { cluster.leader = -1 })
			}
			select {
			case <-aborted:
			case <-ctx.Done():
			}
			_ = c.Close()
			for ctx.Err() == nil && runsAStream(t) {
				time.Sleep(10 * time.Millisecond)
			}
			if ctx.Err() != nil {
				t.Errorf("the stream is not given up, or its goroutines are left (%v)", runsAStream(t))
			}
		})
	}
}

// runsAStream reports whether a goroutine with the test's label is in duplex.Run.
func runsAStream(t *testing.T) bool {
	var stacks bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&stacks, 1); err != nil {
		t.Fatal(err)
	}
	for stack := range strings.SplitSeq(stacks.String(), "\n\n") {
		if strings.Contains(stack, `"`+t.Name()+`"`) && strings.Contains(stack, "duplex.Run") {
			return true
		}
	}
	return false
}
