// Queues is the worker of docs/guides/workflows/queues.md: imports that customers take in turn, and payments that spare a bank.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

var Imports = workflows.NewQueue("imports", workflows.Limits{AtOnce: 50, AtOncePerKey: 1})

var Import = workflows.Define("import", 1, func(ctx workflows.Context, file string) (int, error) {
	return load.Do(ctx, file)
}, workflows.Options{Queue: Imports, KeyAttribute: "customer"})

var load = workflows.NewStep("load", func(_ context.Context, file string) (int, error) {
	time.Sleep(time.Second) // stands for the work
	return len(file), nil
})

var Bank = workflows.NewQueue("bank", workflows.Limits{Rate: 100, Per: time.Second})

var charge = workflows.NewStep("charge", callBank, workflows.StepOptions{Queue: Bank})

var Pay = workflows.Define("pay", 1, func(ctx workflows.Context, customer string) (time.Time, error) {
	return charge.WithKey(customer).Do(ctx, customer)
})

// callBank returns when the bank was called.
func callBank(context.Context, string) (time.Time, error) { return time.Now(), nil }

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := work(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "queues:", err)
		os.Exit(1)
	}
}

func work(ctx context.Context) error {
	c, err := client.New(client.FromEnv())
	if err != nil {
		return err
	}
	defer c.Close()
	runner, err := workflows.NewRunner(workflows.Config{}, Import, Pay)
	if err != nil {
		return err
	}
	return runner.Run(ctx, c)
}
