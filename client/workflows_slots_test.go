package client_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// No worker with a free slot idles while runs wait behind the slot of another, in whatever order
// they came. Runs that only wait for signals have no slot.
func TestRunsGoWhereSlotsAreFree(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	began := make(chan string, 2)
	release := map[string]chan struct{}{"long-0": make(chan struct{}), "long-1": make(chan struct{})}
	hold := workflows.NewStep("hold", func(ctx context.Context, id string) (string, error) {
		if gate := release[id]; gate != nil {
			began <- id
			select {
			case <-gate:
			case <-ctx.Done():
			}
		}
		return id, nil
	})
	holds := workflows.Define("holds", 1, func(ctx workflows.Context, id string) (string, error) { return hold.Do(ctx, id) })
	listens := workflows.Define("listens", 1, func(ctx workflows.Context, _ string) (string, error) {
		return workflows.Signals[string](ctx, "s").Receive(ctx)
	})
	url := node(t)
	ctx, c := workerAt(t, url, workflows.Config{Name: "a", Steps: 1}, holds, listens)
	workerAt(t, url, workflows.Config{Name: "b", Steps: 1}, holds, listens)
	start := func(typ, id string) {
		t.Helper()
		if _, _, err := c.StartRun(ctx, workflows.Start{ID: id, Type: typ, Input: fmt.Appendf(nil, "%q", id)}); err != nil {
			t.Fatal(err)
		}
	}
	wait := func(what, id string) {
		t.Helper()
		within, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		if o, err := c.WaitRun(within, client.RunID{ID: id}); err != nil || o.Status != workflows.Completed {
			t.Fatalf("%s: run %s is %v, %v, %v", what, id, o.Status, o.Err, err)
		}
	}
	for i := range 10 {
		start("listens", fmt.Sprint("listens-", i))
	}
	start("holds", "long-0")
	<-began
	for i := range 10 {
		start("holds", fmt.Sprint("short-", i))
	}
	for i := range 10 {
		wait("one slot is free", fmt.Sprint("short-", i))
	}
	start("holds", "long-1")
	<-began
	for i := range 10 {
		start("holds", fmt.Sprint("late-", i))
	}
	close(release["long-1"])
	for i := range 10 {
		wait("a slot gets free", fmt.Sprint("late-", i))
	}
	close(release["long-0"])
	wait("the end", "long-0")
}
