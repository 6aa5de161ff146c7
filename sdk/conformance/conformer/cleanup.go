package main

import (
	"cmp"

	"github.com/edri-io/edri/workflows"
)

// cleanupWorkflows returns the workflows of scenarios/cleanup.yaml.
func cleanupWorkflows() []workflows.Defined {
	return []workflows.Defined{
		define("finally", func(ctx flow, _ any) (any, error) {
			_, err := stubborn.Do(ctx, nil)
			_, unlock := record.Do(workflows.WithoutCancel(ctx), "unlocked")
			return nil, cmp.Or(err, unlock, awaitSignal(ctx, "never"))
		}),
		define("protected", func(ctx flow, _ any) (any, error) {
			protected := workflows.WithoutCancel(ctx)
			if err := awaitSignal(protected, "go"); err != nil {
				return nil, err
			}
			_, err := record.Do(protected, "done")
			return nil, cmp.Or(err, awaitSignal(ctx, "never"))
		}),
		define("late-branch", func(ctx flow, _ any) (any, error) {
			workflows.Go(ctx, func(ctx flow) (any, error) {
				_, err := stubborn.Do(ctx, nil)
				if err == nil {
					workflows.Compensate(ctx, recordUndo)
				}
				return nil, err
			})
			return nil, cmp.Or[error](awaitSignal(ctx, "fail"), workflows.NewError("rejected", "no", nil))
		}),
		define("any", func(ctx flow, in asked) (any, error) {
			workflows.Compensate(ctx, recordUndo)
			return nil, workflows.All(ctx, fail.Start(ctx, in), fail.Start(ctx, in))
		}),
		define("trip", func(ctx flow, _ any) (any, error) {
			if _, err := echo.Do(ctx, nil); err != nil {
				return nil, err
			}
			with := workflows.ChildOptions{ID: workflows.Info(ctx).ID + "/trip", OnClose: workflows.CloseCancel}
			return workflows.StartChildNamed[any](ctx, "saga", nil, with).Get(ctx)
		}),
		define("ignore-cancel", func(ctx flow, runs int) (any, error) {
			_ = awaitSignal(ctx, "never")
			return nil, workflows.ContinueAsNew(runs + 1)
		}),
	}
}

func awaitSignal(ctx flow, name string) error {
	_, err := receive(ctx, name)
	return err
}

func recordUndo(ctx flow) error {
	_, err := record.Do(ctx, "undo")
	return err
}
