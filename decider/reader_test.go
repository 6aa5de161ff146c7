package decider_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestAStepThatDecidesIsTestedWithoutANode(t *testing.T) {
	t.Parallel()
	var events decider.Reader
	accounts := newAccounts()
	pay := workflows.NewStep("pay", func(ctx context.Context, id string) (int, error) {
		a, err := accounts.Prepare(ctx, events, workflows.Effects(ctx), stream, id, deposit{1})
		return a.State.Balance, err
	})
	payment := workflows.Define("payment", 1, pay.Do)
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		events = c
		const payments = 102 // enough for a snapshot
		for i := range payments + 1 {
			run, err := payment.Start(ctx, c, fmt.Sprint(i%payments)) // the last run repeats the first id
			if err != nil {
				t.Fatal(err)
			}
			if balance, err := run.Result(ctx); err != nil || balance != min(i+1, payments) {
				t.Fatalf("run %d: got the balance %d, %v", i, balance, err)
			}
		}
		if a, err := accounts.Load(ctx, c, stream); err != nil || a.Revision != payments {
			t.Errorf("got %+v, %v; want revision %d", a, err, payments)
		}
	}, payment)
}
