package main

import (
	"time"

	"github.com/edri-io/edri/workflows"
)

// loopScript continues as new as often as its input says, and then sleeps.
var loopScript = workflows.Define("fulfil", 2, func(ctx workflows.Context, left int) (int, error) {
	if left > 0 {
		return 0, workflows.ContinueAsNew(left - 1)
	}
	return 0, workflows.Sleep(ctx, time.Hour)
})

// fulfilNext is a program that has dropped the version of the scripts' runs.
var fulfilNext = workflows.Define("fulfil", 3, func(workflows.Context, int) (int, error) { return 0, nil })
