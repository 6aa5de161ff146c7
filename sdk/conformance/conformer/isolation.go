package main

import (
	"time"

	"github.com/edri-io/edri/workflows"
)

func neighbour(ctx flow, other string) (any, error) {
	if _, err := echo.Do(ctx, nil); err != nil {
		return nil, err
	}
	if _, err := workflows.SpawnNamed(ctx, other, nil, workflows.StartOptions{ID: workflows.Info(ctx).ID + "/other"}); err != nil {
		return nil, err
	}
	if err := workflows.Sleep(ctx, time.Hour); err != nil {
		return nil, err
	}
	return echo.Do(ctx, 1)
}

func stuck(flow, any) (any, error) { select {} }

func greedy(ctx flow, _ any) (any, error) {
	for range 200_000 {
		workflows.After(ctx, 24*time.Hour)
	}
	return nil, nil
}

func clog(ctx flow, _ any) (any, error) {
	limited := blocked.With(options{StartToClose: 100 * time.Millisecond, Retry: workflows.Retry{Attempts: 1}})
	var all []workflows.Awaitable
	for range 100 {
		all = append(all, limited.Start(ctx, nil))
	}
	if _, err := workflows.FirstN(ctx, len(all), all...); err != nil {
		return nil, err
	}
	return release.Do(ctx, nil)
}
