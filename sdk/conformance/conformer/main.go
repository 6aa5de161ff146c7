package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	c, err := client.New(client.FromEnv())
	if err != nil {
		return err
	}
	defer c.Close()
	runner, err := workflows.NewRunner(workflows.Config{}, slices.Concat(all(), cleanupWorkflows(), replayFlows(), applicationFlows(), valueFlows(), raceFlows(), settlingFlows(), outputFlows(c))...)
	if err != nil {
		return err
	}
	return runner.Run(ctx, c)
}
