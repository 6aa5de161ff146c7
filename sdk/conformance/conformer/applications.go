package main

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

type scopeKey struct{}

var (
	measure = step("measure", options{Retry: forever}, func(ctx context.Context, text string) (int, error) {
		if workflows.Attempt(ctx) == 1 {
			return 0, workflows.NewError("not_yet", "try again", nil)
		}
		return len(text), nil
	})
	scope = step("scope", options{}, func(ctx context.Context, _ any) (any, error) { return ctx.Value(scopeKey{}), nil })
)

func applicationFlows() []workflows.Defined {
	return []workflows.Defined{
		workflows.Define("large-input", 1, largeInput),
		workflows.Define("batch", 1, batch),
		workflows.Define("tenant", 1, tenant, workflows.Options{Inherit: []string{"tenant"}, Around: []managers.Middleware{setScope}}),
		workflows.Define("pass-signal", 1, passSignal),
		workflows.Define("take-one", 1, takeOne),
	}
}

func setScope(ctx context.Context, work managers.Work, next func(context.Context) error) error {
	var memo struct{ Tenant string }
	if err := json.Unmarshal(work.Memo, &memo); err != nil {
		return err
	}
	return next(context.WithValue(ctx, scopeKey{}, work.Name+":"+memo.Tenant))
}

func largeInput(ctx flow, size int) (any, error) {
	return orType(measure.Do(ctx, strings.Repeat("x", size))), nil
}

func batch(ctx flow, _ any) ([]any, error) {
	return workflows.Signals[any](ctx, "item").ReceiveBatch(ctx, workflows.BatchOptions{Max: 3, Quiet: 2 * time.Hour, Within: 3 * time.Hour})
}

func tenant(ctx flow, depth int) (any, error) {
	if depth == 0 {
		seen, err := scope.Do(ctx, nil)
		return []any{seen, json.RawMessage(workflows.Info(ctx).Memo)}, err
	}
	var with workflows.ChildOptions
	if depth == 2 {
		with.Memo = map[string]any{"tenant": "acme", "other": 1}
	}
	return workflows.StartChildNamed[any](ctx, "tenant", depth-1, with).Get(ctx)
}

func passSignal(ctx flow, _ any) (any, error) {
	for _, item := range []string{"1", "2"} {
		_, err := workflows.SpawnNamed(ctx, "take-one", nil, workflows.StartOptions{
			ID: workflows.Info(ctx).ID + "/taker", Conflict: workflows.ConflictUse,
			Signal: &workflows.Signal{Name: "item", Input: []byte(item)}, PassSignal: true,
		})
		if err != nil {
			return nil, err
		}
	}
	return nil, workflows.Sleep(ctx, 3*time.Hour)
}

func takeOne(ctx flow, _ any) (any, error) {
	item, err := workflows.Signals[any](ctx, "item").Receive(ctx)
	if err != nil {
		return nil, err
	}
	if err := workflows.Sleep(ctx, time.Hour); err != nil {
		return nil, err
	}
	return record.Do(ctx, item)
}
