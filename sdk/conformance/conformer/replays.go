package main

import (
	"sync"

	"github.com/edri-io/edri/workflows"
)

// deployed has the ids of the runs whose replays get new code.
var deployed sync.Map

func isDeployed(ctx flow) bool {
	_, ok := deployed.Load(workflows.Info(ctx).ID)
	return ok
}

// replayFlows returns the workflows of replays.yaml.
func replayFlows() []workflows.Defined {
	return []workflows.Defined{
		define("payroll", payroll),
		workflows.Define("retyped", 1, retyped, workflows.Options{RecordInputs: true}),
		define("stamped", stamped),
	}
}

func awaitDeploy(ctx flow) error {
	id := workflows.Info(ctx).ID
	workflows.HandleQuery(ctx, "deploy", func(any) (any, error) {
		deployed.Store(id, true)
		return nil, nil
	})
	_, err := workflows.Signals[any](ctx, "go").Receive(ctx)
	return err
}

func payroll(ctx flow, in struct{ Old, New [2]string }) (any, error) {
	names := in.Old
	if isDeployed(ctx) {
		names = in.New
	}
	if _, err := record.With(options{RecordInput: true}).Do(ctx, names[0]); err != nil {
		return nil, err
	}
	if err := awaitDeploy(ctx); err != nil {
		return nil, err
	}
	return record.Do(ctx, names[1])
}

func retyped(ctx flow, _ any) (any, error) {
	if isDeployed(ctx) {
		_, _ = workflows.Signals[string](ctx, "item").Receive(ctx)
	} else {
		_, _ = workflows.Signals[int](ctx, "item").Receive(ctx)
	}
	if _, err := record.Do(ctx, "got it"); err != nil {
		return nil, err
	}
	return nil, awaitDeploy(ctx)
}

func stamped(ctx flow, _ any) (any, error) {
	at := workflows.Now(ctx).String()
	workflows.HandleQuery(ctx, "at", func(any) (string, error) { return at, nil })
	told, err := workflows.Signals[string](ctx, "told").Receive(ctx)
	return told == at, err
}
