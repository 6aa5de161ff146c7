package client_test

import (
	"context"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// monthly continues as new until its third month.
var monthly = workflows.Define("monthly", 1, func(ctx workflows.Context, month int) (int, error) {
	workflows.HandleQuery(ctx, "month", func(any) (int, error) { return month, nil })
	if month < 3 {
		return 0, workflows.ContinueAsNew(month + 1)
	}
	workflows.HandleUpdate(ctx, "month", func(workflows.Context, any) (int, error) { return month, nil }, nil)
	return workflows.Signals[int](ctx, "never").Receive(ctx)
})

// useHandle starts monthly, and uses the first run's id and number in the third month.
func (c nodeClient) useHandle(ctx context.Context, of workflows.Client) client.RunID {
	run, err := monthly.Start(ctx, of, 1, workflows.StartOptions{ID: "r"})
	succeed(c.t, err)
	for month := []byte(nil); string(month) != "3"; {
		month, _ = of.QueryRun(ctx, client.RunID{ID: "r"}, "month", nil)
		succeed(c.t, ctx.Err())
	}
	month, err := of.QueryRun(ctx, run.RunID(), "month", nil)
	if err != nil || string(month) != "3" {
		c.t.Errorf("query: got %s, %v; want 3", month, err)
	}
	c.wantCode("update", errorOf(of.UpdateRun(ctx, run.RunID(), "", "month", nil)), "")
	c.wantCode("signal", of.SignalRun(ctx, run.RunID(), workflows.Signal{Name: "s"}), "")
	return run.RunID()
}

func workOnMonthly(t *testing.T, ctx context.Context, cluster workflows.Cluster) (stop func()) {
	runner, err := workflows.NewRunner(workflows.Config{}, monthly)
	succeed(t, err)
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error)
	go func() { done <- runner.Run(ctx, cluster) }()
	return func() {
		cancel()
		<-done
	}
}

func TestAHandleFollowsItsRun(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		defer workOnMonthly(t, ctx, newClient(t, client.Config{Servers: []string{c.url}}))()
		first := c.useHandle(ctx, c.Client)
		succeed(t, c.DeleteRun(ctx, first))
		c.wantCode("cancel after retention", c.CancelRun(ctx, first, ""), "")
	})
}

func TestQueryExactRunReadsAnEarlierRun(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		defer workOnMonthly(t, ctx, newClient(t, client.Config{Servers: []string{c.url}}))()
		first := c.useHandle(ctx, c.Client)
		for run, want := range map[client.RunID]string{first: "1", {ID: first.ID}: "3"} {
			if month, err := c.QueryExactRun(ctx, run, "month", nil); err != nil || string(month) != want {
				t.Errorf("run %v: got %s, %v; want %s", run, month, err, want)
			}
		}
	})
}

func TestAHandleNeverReachesARunThatReusesItsID(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		defer workOnMonthly(t, ctx, newClient(t, client.Config{Servers: []string{c.url}}))()
		first := c.useHandle(ctx, c.Client)
		succeed(t, c.TerminateRun(ctx, client.RunID{ID: "r"}, ""))
		c.useHandle(ctx, c.Client)
		c.wantCode("cancel", c.CancelRun(ctx, first, ""), event.CodeRunEnded)
		if month, err := c.QueryRun(ctx, first, "month", nil); err != nil || string(month) != "3" {
			t.Errorf("query of the ended chain: got %s, %v", month, err)
		}
		succeed(t, c.DeleteRun(ctx, first))
		c.wantCode("cancel after retention", c.CancelRun(ctx, first, ""), event.CodeNotFound)
	})
}

func TestAHandleFollowsItsRunInATestCluster(t *testing.T) {
	workflowstest.TestWith(t, workflowstest.Config{}, func(ctx context.Context, c *workflowstest.Cluster) {
		nodeClient{t: t}.useHandle(ctx, c)
	}, monthly)
}
