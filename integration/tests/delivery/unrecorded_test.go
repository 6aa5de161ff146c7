package delivery_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

const doubling = `{"set":"doubling","types":{"number.doubled":{"kind":"request","recorded":false,"response":{"type":"integer"}}}}`

// double answers requests until ctx ends, and calls enough once there were many.
func double(ctx context.Context, c *client.Client, enough func()) error {
	m, err := managers.New("doubling", managers.Config{Concurrency: 4})
	if err != nil {
		return err
	}
	var handled atomic.Int64
	managers.Handle(m, "number.doubled", func(_ context.Context, n int) (e managers.Effects, err error) {
		if handled.Add(1) == 100 {
			enough()
		}
		e.Respond(2 * n)
		return e, nil
	})
	return m.Run(ctx, c)
}

// Requests that are not recorded are answered, each with its own answer, while the leader is killed, nodes
// are restarted and members come and go. None of them enters the history.
func TestUnrecordedRequestsAreAnsweredThroughFailures(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, 90*time.Second)
	asking, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer asking.Close()
	_, err = asking.ApplyTypes(ctx, []byte(doubling), client.ApplyTypesOptions{})
	harness.Must(t, err)

	var members, callers sync.WaitGroup
	ending, end := context.WithCancel(ctx)
	var enough atomic.Bool
	rest := func() { enough.Store(true); callers.Wait(); end(); members.Wait() }
	defer rest()
	for i := range 2 {
		members.Go(func() {
			// One goes in order, the other with its connection.
			for ending.Err() == nil {
				answering, err := client.New(client.Config{Servers: c.URLs()})
				if err != nil {
					t.Error(err)
					return
				}
				stay, leave := context.WithCancel(ending)
				if i == 0 {
					context.AfterFunc(stay, func() { _ = answering.Close() })
				}
				if err := double(stay, answering, leave); err != nil && stay.Err() == nil {
					t.Errorf("member %d: %v", i, err)
				}
				leave()
				_ = answering.Close()
			}
		})
	}
	var answered atomic.Int64
	for i := range 8 {
		callers.Go(func() {
			for n := i; !enough.Load(); n += 8 {
				e := event.Event{Source: "/test", Type: "number.doubled", Data: fmt.Append(nil, n), DataContentType: "application/json"}
				r, err := asking.Call(ctx, "", e, client.CallOptions{})
				var got int
				if err == nil {
					err = json.Unmarshal(r.Data, &got)
				}
				if err != nil && strings.Contains(err.Error(), "is gone") {
					continue // by bad luck, three members went with it
				}
				if err != nil || got != 2*n {
					t.Errorf("the double of %d: %d, %v", n, got, err)
					return
				}
				answered.Add(1)
			}
		})
	}
	more := func() {
		want := answered.Load() + 200
		harness.WaitUntil(t, ctx, func() bool { return answered.Load() >= want || t.Failed() })
	}
	for range 3 {
		more()
		killed := harness.Leader(t, c)
		harness.Must(t, killed.Kill())
		more()
		harness.Must(t, killed.Start())
		harness.Must(t, c.WaitReady(ctx))
	}
	rest()
	for e, err := range asking.Read(ctx, client.Query{TypePrefix: "number."}) {
		t.Fatalf("the history has %+v, %v", e, err)
	}
	t.Logf("%d requests were answered", answered.Load())
}
