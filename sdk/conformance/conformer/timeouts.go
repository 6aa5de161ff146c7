package main

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/edri-io/edri/workflows"
)

// releases has a latch for each ROOT.
var releases sync.Map

type latch struct {
	opened <-chan struct{}
	open   func()
}

func releaseOf(ctx context.Context) latch {
	opened := make(chan struct{})
	l, _ := releases.LoadOrStore(root(ctx), latch{opened, sync.OnceFunc(func() { close(opened) })})
	return l.(latch)
}

var (
	blocked = step("blocked", options{}, func(ctx context.Context, _ any) (any, error) {
		<-releaseOf(ctx).opened
		return note(ctx, "late"), nil
	})
	release = step("release", options{}, func(ctx context.Context, _ any) (any, error) {
		releaseOf(ctx).open()
		return nil, nil
	})
)

func outlast(ctx flow, _ any) (any, error) {
	limited, cancel := workflows.WithHardTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	if v, err := blocked.Do(limited, nil); err == nil {
		return v, nil
	}
	if _, err := release.Do(ctx, nil); err != nil {
		return nil, err
	}
	_, err := record.Do(ctx, "after")
	return "timeout", err
}

func queueTimeout(ctx flow, _ any) (any, error) {
	daily := workflows.NewQueue("daily", workflows.Limits{RatePerKey: 1, Per: 24 * time.Hour})
	queued := echo.With(options{Queue: daily, Key: workflows.Info(ctx).ID, ScheduleToClose: time.Hour, ScheduleToStart: time.Hour})
	began := workflows.Now(ctx)
	for {
		if _, err := queued.Do(ctx, nil); err != nil {
			return []any{orType(nil, err), workflows.Now(ctx).Sub(began) < 24*time.Hour}, nil
		}
	}
}

func manyWaits(ctx flow, _ any) (any, error) {
	var got []any
	for range 200 {
		workflows.Go(ctx, func(ctx flow) (any, error) {
			v, err := workflows.Signals[any](ctx, "item").Receive(ctx)
			got = append(got, v)
			return nil, err
		})
	}
	err := workflows.Await(ctx, func() bool { return len(got) == 3 })
	return got, err
}

func votes(ctx flow, kinds []string) (any, error) {
	limited, cancel := workflows.WithTimeout(ctx, time.Hour)
	defer cancel()
	info := workflows.Info(ctx)
	match := workflows.Match{Type: "conform.voted", Values: map[string]string{"/run": info.ID}, After: info.Position}
	var got []int
	for _, kind := range kinds {
		if kind == "signal" {
			n, err := workflows.Signals[int](limited, "item").Receive(limited)
			if err != nil {
				return append(got, 0), nil
			}
			got = append(got, n)
			continue
		}
		e, err := workflows.NextEvent(limited, match).Get(limited)
		if err != nil {
			return append(got, 0), nil
		}
		var vote struct{ N int }
		if err := json.Unmarshal(e.Data, &vote); err != nil {
			return nil, err
		}
		got = append(got, vote.N)
		match.After = e.Position
	}
	return got, nil
}
