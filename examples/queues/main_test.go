package main

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func startImports(ctx context.Context, t *testing.T, c workflows.Client, customer string, n int) (last workflows.RunOf[int]) {
	for range n {
		var err error
		if last, err = Import.Start(ctx, c, "prices.csv", workflows.StartOptions{Attributes: map[string]any{"customer": customer}}); err != nil {
			t.Error(err)
		}
	}
	return last
}

// took waits for a run, and returns the time since began.
func took(ctx context.Context, t *testing.T, run workflows.RunOf[int], began time.Time) time.Duration {
	if _, err := run.Result(ctx); err != nil {
		t.Error(err)
	}
	return time.Since(began)
}

func TestOneImportAtATimeForEachCustomer(t *testing.T) {
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		began := time.Now()
		ann, bob := startImports(ctx, t, c, "ann", 2), startImports(ctx, t, c, "bob", 5)
		if a, b := took(ctx, t, ann, began), took(ctx, t, bob, began); a != 2*time.Second || b != 5*time.Second {
			t.Errorf("two imports of a second took %v, and five of another customer %v", a, b)
		}
	}, Import)
}

func TestAtMostAHundredCallsASecondToTheBank(t *testing.T) {
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		var runs []workflows.RunOf[time.Time]
		for i := range 300 {
			run, err := Pay.Start(ctx, c, fmt.Sprint("c-", i%7))
			if runs = append(runs, run); err != nil {
				t.Error(err)
			}
		}
		var calls []time.Time
		for _, run := range runs {
			at, err := run.Result(ctx)
			if calls = append(calls, at); err != nil {
				t.Error(err)
			}
		}
		slices.SortFunc(calls, time.Time.Compare)
		for i := 100; i < len(calls); i++ {
			if span := calls[i].Sub(calls[i-100]); span < time.Second || span > 1050*time.Millisecond {
				t.Errorf("101 calls in %v", span)
				return
			}
		}
	}, Pay)
}

func TestABacklogOfOneCustomerDoesNotHoldUpAnother(t *testing.T) {
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		if err := c.SetQueue(ctx, "imports", workflows.Limits{AtOnce: 1, AtOncePerKey: workflows.NoLimit}); err != nil {
			t.Error(err)
		}
		began := time.Now()
		startImports(ctx, t, c, "ann", 1000)
		if d := took(ctx, t, startImports(ctx, t, c, "bob", 1), began); d != 2*time.Second {
			t.Errorf("it took %v, want the second of the import under way and its own", d)
		}
	}, Import)
}
