package workflows_test

import (
	"context"
	"fmt"
	"time"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

type Order struct {
	ID    string
	Total int
}

// Steps are Go functions. Their effects outside are deduplicated by EffectID, those inside the
// cluster are committed with their result.
var (
	charge = workflows.NewStep("charge", func(ctx context.Context, o Order) (string, error) {
		workflows.Effects(ctx).Emit("ledger/"+o.ID, "order.charged", o)
		return "payment of " + o.ID, nil
	}, workflows.StepOptions{StartToClose: 10 * time.Second})

	refund = workflows.NewStep("refund", func(ctx context.Context, o Order) (struct{}, error) {
		// The charge may have had no effect. Look for it at your bank here, and return if there is none.
		fmt.Println("refund", o.ID)
		return struct{}{}, nil
	})
)

// The workflow Fulfil charges an order and waits for somebody to approve it. If that does not
// come within two days, the payment is given back.

var Approved = workflows.NewSignal[string]("approved")

var Fulfil = workflows.Define("fulfil", 1, func(ctx workflows.Context, o Order) (string, error) {
	workflows.Compensate(ctx, func(ctx workflows.Context) error {
		_, err := refund.Do(ctx, o)
		return err
	})
	if _, err := charge.Do(ctx, o); err != nil {
		return "", err
	}
	by, ok, err := Approved.ReceiveFor(ctx, 48*time.Hour)
	if err != nil {
		return "", err
	}
	if !ok {
		return "", workflows.NewError("expired", "nobody approved the order", nil)
	}
	return "approved by " + by, nil
})

// Start a run, which waits for a worker, send it a signal, and get its result.
func Example() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	c := workflowstest.NewCluster() // package client has a cluster that is real
	run, err := Fulfil.Start(ctx, c, Order{ID: "o1", Total: 40}, workflows.StartOptions{ID: "o1"})
	if err != nil {
		fmt.Println(err)
		return
	}

	runner, err := workflows.NewRunner(workflows.Config{}, Fulfil)
	if err != nil {
		fmt.Println(err)
		return
	}
	stopped := make(chan error)
	go func() { stopped <- runner.Run(ctx, c) }()

	if err := Approved.Send(ctx, c, run.ID(), "desk 1"); err != nil {
		fmt.Println(err)
	}
	fmt.Println(run.Result(ctx))

	stop()
	fmt.Println(<-stopped)
	// Output:
	// approved by desk 1 <nil>
	// <nil>
}
