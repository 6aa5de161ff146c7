// This worker fulfils orders with a workflow, and makes their invoices with an event handler.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run executes the workflow and the handler until SIGTERM or Ctrl-C, or until one of them fails.
func run() error {
	cluster, err := client.New(client.FromEnv())
	if err != nil {
		return err
	}
	defer cluster.Close()

	runner, err := workflows.NewRunner(workflows.Config{}, fulfil)
	if err != nil {
		return err
	}
	invoices, err := managers.New("invoices", managers.Config{})
	if err != nil {
		return err
	}
	managers.HandleEvent(invoices, orderShipped, makeInvoice)

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	ended := make(chan error)
	go func() { ended <- runner.Run(ctx, cluster) }()
	go func() { ended <- invoices.Run(ctx, cluster) }()
	first := <-ended
	stop()
	return errors.Join(first, <-ended)
}
