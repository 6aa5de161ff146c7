package main

import (
	"context"
	"reflect"
	"time"

	"github.com/edri-io/edri/workflows"
)

type receipt struct {
	Note string
	ID   int64
	Scan []byte
}

// money loses its field in JSON.
type money struct{ cents int }

var (
	relay = step("relay", options{}, func(_ context.Context, v receipt) (receipt, error) { return v, nil })
	dated = step("dated", options{}, func(context.Context, any) (any, error) {
		return struct {
			At time.Time `json:"at"`
		}{time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)}, nil
	})
	lossy = step("lossy", options{}, func(ctx context.Context, _ []money) ([]money, error) {
		note(ctx, "paid")
		return []money{{70}}, nil
	})
)

// valueFlows returns the workflows of scenarios/values.yaml.
func valueFlows() []workflows.Defined {
	return []workflows.Defined{
		define("typed", func(ctx flow, _ any) (any, error) {
			sent := receipt{"", 1<<53 + 1, []byte{0xff}}
			got, err := relay.Do(ctx, sent)
			return reflect.DeepEqual(got, sent), err
		}),
		define("untyped", func(ctx flow, _ any) (any, error) {
			got, err := dated.Do(ctx, nil)
			if err != nil {
				return nil, err
			}
			return got.(map[string]any)["at"].(string)[:10], nil
		}),
		define("lossy-result", func(ctx flow, _ any) (any, error) {
			if _, err := lossy.Do(ctx, nil); err != nil {
				return nil, err
			}
			workflows.Compensate(ctx, recordUndo)
			return nil, workflows.NewError("rejected", "no", nil)
		}),
		define("lossy-input", func(ctx flow, _ any) (any, error) { return lossy.Do(ctx, []money{{70}}) }),
	}
}
