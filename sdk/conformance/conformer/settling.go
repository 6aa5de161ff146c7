package main

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/edri-io/edri/workflows"
)

var inflate = step("inflate", options{}, func(_ context.Context, n int) (any, error) { return strings.Repeat("x", n), nil })

// settlingFlows returns the workflows of scenarios/settling.yaml.
func settlingFlows() []workflows.Defined {
	return []workflows.Defined{
		define("forgets", forgets, workflows.Options{GracePeriod: time.Hour}),
		define("strands", strands),
		define("impatient", func(ctx flow, workflow string) (any, error) {
			with := workflows.ChildOptions{ID: workflows.Info(ctx).ID + "/trip", Timeout: time.Hour}
			return orType(workflows.StartChildNamed[any](ctx, workflow, nil, with).Get(ctx)), nil
		}),
		define("shrugs", func(ctx flow, _ any) (any, error) {
			workflows.Compensate(ctx, recordUndo)
			_ = awaitSignal(ctx, "never")
			return "done", nil
		}),
		define("hands-over", func(ctx flow, again bool) (any, error) {
			if again {
				return startTrip(ctx, "parallel", []string{"next"}, "").Get(ctx)
			}
			_, err := workflows.First(ctx, startTrip(ctx, "saga", nil, ""), workflows.After(ctx, time.Hour))
			return nil, cmp.Or(err, workflows.ContinueAsNew(true))
		}),
		define("listens", func(ctx flow, again bool) (any, error) {
			if again {
				return receive(ctx, "item")
			}
			workflows.Go(ctx, func(ctx flow) (any, error) { return receive(ctx, "item") })
			startTrip(ctx, "sleep", 30, "")
			return nil, workflows.ContinueAsNew(true)
		}),
		define("interrupts", func(ctx flow, _ any) (any, error) {
			workflows.Compensate(ctx, recordUndo)
			stubborn.Start(ctx, nil)
			return nil, cmp.Or[error](awaitSignal(ctx, "fail"), workflows.NewError("rejected", "no", nil))
		}),
		define("watches", func(ctx flow, _ any) (any, error) {
			return nil, workflows.All(ctx, startTrip(ctx, "saga", nil, ""))
		}),
		define("careless", func(ctx flow, _ any) (any, error) {
			workflows.Compensate(ctx, func(ctx flow) error {
				record.Start(ctx, "undo")
				return nil
			})
			return nil, workflows.NewError("rejected", "no", nil)
		}),
		define("inflated", func(ctx flow, n int) (any, error) {
			_, err := inflate.Do(ctx, n)
			_, unlock := record.Do(ctx, "unlocked")
			return nil, cmp.Or(err, unlock)
		}),
	}
}

func startTrip(ctx flow, workflow string, in any, policy workflows.ClosePolicy) *workflows.Child[any] {
	with := workflows.ChildOptions{ID: workflows.Info(ctx).ID + "/trip", OnClose: policy}
	return workflows.StartChildNamed[any](ctx, workflow, in, with)
}

func forgets(ctx flow, what string) (any, error) {
	switch what {
	case "step":
		record.Start(ctx, "paid")
	case "branch":
		workflows.Go(ctx, func(ctx flow) (any, error) {
			if _, err := echo.Do(ctx, nil); err != nil {
				return nil, err
			}
			return record.Do(ctx, "paid")
		})
	case "child":
		startTrip(ctx, "parallel", []string{"paid"}, "")
	case "failure":
		startTrip(ctx, "rejects", nil, "")
	case "slow":
		startTrip(ctx, "sleep", 86400, "")
	case "loser":
		_, err := workflows.First(ctx, startTrip(ctx, "sleep", 86400, ""), workflows.After(ctx, time.Minute))
		return "done", err
	}
	return "done", nil
}

func strands(ctx flow, policy workflows.ClosePolicy) (any, error) {
	if _, err := echo.Do(ctx, nil); err != nil {
		return nil, err
	}
	workflows.Compensate(ctx, recordUndo)
	startTrip(ctx, "saga", nil, policy)
	return nil, cmp.Or[error](awaitSignal(ctx, "fail"), workflows.NewError("rejected", "no", nil))
}
