package main

import (
	"os"
	"strconv"
	"sync"

	"github.com/edri-io/edri/workflows"
)

// deployed has the ids of the runs whose replays get new code.
var deployed sync.Map

func isDeployed(ctx flow) bool {
	_, ok := deployed.Load(workflows.Info(ctx).ID)
	return ok || os.Getenv("EDRI_CONFORM_DEPLOYED") != ""
}

// replayFlows returns the workflows of replays.yaml and deploys.yaml.
func replayFlows() []workflows.Defined {
	return []workflows.Defined{
		define("payroll", payroll),
		workflows.Define("retyped", 1, retyped, workflows.Options{RecordInputs: true}),
		define("stamped", stamped),
		define("edited", edited),
	}
}

func handleDeploy(ctx flow) {
	id := workflows.Info(ctx).ID
	workflows.HandleQuery(ctx, "deploy", func(any) (any, error) {
		deployed.Store(id, true)
		return nil, nil
	})
}

func awaitDeploy(ctx flow) error {
	handleDeploy(ctx)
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

// line is one line of the code of the workflow edited.
type line struct {
	Do string
	N  int
}

func edited(ctx flow, in struct{ Old, New []line }) (any, error) {
	handleDeploy(ctx)
	lines := in.Old
	if isDeployed(ctx) {
		lines = in.New
	}
	for _, l := range lines {
		var value any
		var err error
		switch l.Do {
		case "record":
			value = l.N
		case "flaky":
			_, err = flaky.Do(ctx, l.N)
		case "go":
			_, err = workflows.Signals[any](ctx, "go").Receive(ctx)
		case "batch":
			value, err = workflows.Signals[any](ctx, "item").ReceiveBatch(ctx, workflows.BatchOptions{Max: l.N})
		case "event":
			match := workflows.Match{Type: "conform.paid", Values: map[string]string{"/order": workflows.Info(ctx).ID + "/" + strconv.Itoa(l.N)}}
			_, err = workflows.NextEvent(ctx, match).Get(ctx)
		case "child":
			value, err = workflows.StartChildNamed[any](ctx, "sleep", l.N, workflows.ChildOptions{}).Get(ctx)
		case "version":
			value = workflows.Version(ctx, "extra", 0, 1)
			if value == 0 {
				value = nil
			}
		case "continue":
			return nil, workflows.ContinueAsNew(struct{ Old, New []line }{[]line{}, []line{}})
		}
		if value != nil && err == nil {
			_, err = record.Do(ctx, value)
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}
