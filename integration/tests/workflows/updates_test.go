package workflows_test

import (
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// tallyFlows has a workflow that counts updates, answers each with the count, and continues as new
// after ten.
func tallyFlows(*client.Client) []workflows.Defined {
	return []workflows.Defined{workflows.Define("tally", 1, func(ctx workflows.Context, n int) (int, error) {
		begin := n
		workflows.HandleUpdate(ctx, "count", func(workflows.Context, struct{}) (int, error) { n++; return n, nil }, nil)
		if err := workflows.Await(ctx, func() bool { return n-begin >= 10 }); err != nil {
			return 0, err
		}
		return 0, workflows.ContinueAsNew(n)
	})}
}

func TestEachUpdateCountsOnceWhileRunsContinueAndLeadersDie(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	f := newFlowTest(t, 3)
	f.worker("w", "tally")
	run := client.RunID{ID: f.run("tally", "r", 0).ID}
	count := func(i int) int {
		answer, err := f.api.UpdateRun(f.ctx, run, fmt.Sprint("u", i), "count", nil)
		if err != nil {
			t.Errorf("update %d: %v", i, err)
		}
		n, _ := strconv.Atoi(string(answer))
		return n
	}
	got := make([]int, 200)
	kills := make(chan struct{}, 2)
	var clients sync.WaitGroup
	for c := range 10 {
		clients.Go(func() {
			for i := c; i < len(got); i += 10 {
				if got[i] = count(i); i == 30 || i == 110 {
					kills <- struct{}{}
				}
			}
		})
	}
	for range cap(kills) {
		<-kills
		harness.Must(t, harness.Leader(t, f.c).Kill())
		harness.Must(t, f.c.StartAll(f.ctx))
	}
	clients.Wait()
	if again := count(0); again != got[0] {
		t.Errorf("the first update is answered with %d, and then with %d", got[0], again)
	}
	slices.Sort(got)
	for i, n := range got {
		if n != i+1 {
			t.Fatalf("answers %v", got)
		}
	}
}
