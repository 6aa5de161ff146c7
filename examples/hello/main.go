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

var greet = workflows.NewStep("greet", func(_ context.Context, name string) (string, error) {
	return "hello, " + name, nil
})

var Hello = workflows.Define("hello", 1, func(ctx workflows.Context, name string) (string, error) {
	if err := workflows.Sleep(ctx, time.Second); err != nil {
		return "", err
	}
	return greet.Do(ctx, name)
})

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:]...); err != nil {
		fmt.Fprintln(os.Stderr, "hello:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, names ...string) error {
	c, err := client.New(client.FromEnv())
	if err != nil {
		return err
	}
	defer c.Close()
	if len(names) == 0 {
		return work(ctx, c)
	}
	text, err := ask(ctx, c, names[0])
	if err == nil {
		fmt.Println(text)
	}
	return err
}

// work runs the workflow's code, as one of its workers, until ctx ends.
func work(ctx context.Context, c *client.Client) error {
	runner, err := workflows.NewRunner(workflows.Config{}, Hello)
	if err != nil {
		return err
	}
	return runner.Run(ctx, c)
}

// ask starts a run and waits for its result. The first worker may come later.
func ask(ctx context.Context, c *client.Client, name string) (string, error) {
	run, err := Hello.Start(ctx, c, name)
	if err != nil {
		return "", err
	}
	return run.Result(ctx)
}
