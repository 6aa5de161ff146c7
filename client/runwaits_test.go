package client

import (
	"errors"
	"net/http"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

func TestClosingARunWaiterEndsItsWaits(t *testing.T) {
	t.Parallel()
	cluster := newFakeCluster(t, 1)
	node, waiters := cluster.nodes[0], make(chan *RunWaiter, 1)
	node.stop()
	node.heard = func(r *http.Request) {
		if r.URL.Path == rpcnames.WorkflowsWaitManyProcedure {
			(<-waiters).Close()
			<-r.Context().Done()
		}
	}
	node.start("127.0.0.1:0")
	waiter, ctx := cluster.client(t, Config{}).RunWaiter(), testContext(t)
	waiters <- waiter
	for _, when := range []string{"before", "after"} {
		_, err := waiter.Wait(ctx, RunID{ID: "r"})
		if !errors.Is(err, ErrClosed) || event.CodeOf(err) != event.CodeUnavailable || ctx.Err() != nil {
			t.Fatalf("a wait that began %s Close: got %v, want unavailable with ErrClosed in it", when, err)
		}
	}
}
