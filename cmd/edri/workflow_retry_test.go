package main

import (
	"context"
	"time"

	"github.com/edri-io/edri/workflows"
)

// wireScript has a step that runs at most once, and never answers in time.
var wireScript = workflows.Define("pay", 1, func(ctx workflows.Context, how string) (string, error) {
	options := workflows.StepOptions{StartToClose: time.Millisecond, Retry: workflows.Retry{Attempts: 1}}
	switch how {
	case "pauses":
		options.Retry.Exhausted = workflows.Pause
	case "refunds":
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return workflows.Sleep(ctx, time.Millisecond) })
	}
	return workflows.NewStep("wire", func(ctx context.Context, _ string) (string, error) {
		<-ctx.Done()
		return "", ctx.Err()
	}, options).Do(ctx, "")
})
