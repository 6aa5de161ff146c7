package main

import (
	"context"
	"errors"

	"github.com/edri-io/edri/workflows"
)

var decline = step("decline", options{}, func(_ context.Context, missing int) (any, error) {
	return nil, workflows.Final(workflows.NewError("Declined", "no", missing))
})

func declared(ctx flow, in int) (any, error) {
	_, err := decline.Do(ctx, in)
	if e, ok := errors.AsType[*workflows.Error](err); ok && e.Type == "Declined" {
		return e.Details, nil
	}
	return nil, err
}

func namedTimeout(ctx flow, _ any) (any, error) {
	_, err := slow.Do(ctx, nil)
	if errors.Is(err, &workflows.Error{Type: workflows.ErrorTimeout, Message: "start_to_close"}) {
		return echo.Do(ctx, "named")
	}
	return add.Do(ctx, 0)
}

func waitingCondition(ctx flow, _ any) (got any, err error) {
	stopped := workflows.Await(ctx, func() bool {
		got, err = receive(ctx, "go")
		return true
	})
	return got, errors.Join(stopped, err)
}
