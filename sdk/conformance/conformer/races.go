package main

import (
	"time"

	"github.com/edri-io/edri/workflows"
)

func raceFlows() []workflows.Defined {
	return []workflows.Defined{
		workflows.Define("lost-race", 1, lostRace),
		workflows.Define("signal-race", 1, signalRace),
		workflows.Define("seats", 1, seats),
	}
}

func lostRace(ctx flow, _ any) (any, error) {
	for {
		winner, err := workflows.First(ctx, workflows.Signals[any](ctx, "go"), workflows.After(ctx, time.Hour))
		if err != nil {
			return nil, err
		}
		if winner == 0 {
			return receive(ctx, "go")
		}
	}
}

func signalRace(ctx flow, _ any) (got [2]any, err error) {
	items := workflows.Signals[any](ctx, "item")
	_, err = workflows.First(ctx, items, items)
	for i := 0; i < len(got) && err == nil; i++ {
		got[i], err = items.Receive(ctx)
	}
	return got, err
}

// In Go, a compensation is always a function, so the code keeps the arguments itself.
func seats(ctx flow, _ any) (any, error) {
	for _, seat := range []string{"a", "b"} {
		workflows.Compensate(ctx, func(ctx flow) error {
			_, err := record.Do(ctx, []string{seat})
			return err
		})
	}
	return nil, workflows.NewError("rejected", "no", nil)
}
