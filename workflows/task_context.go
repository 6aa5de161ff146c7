package workflows

import (
	"context"
	"encoding/json"

	"github.com/edri-io/edri/managers"
)

type taskKey struct{}

// taskOf returns the attempt that ctx belongs to.
func taskOf(ctx context.Context) *task {
	t, ok := ctx.Value(taskKey{}).(*task)
	if !ok {
		panic("workflows: the context is not that of a step's function")
	}
	return t
}

// Effects implements workflows.Effects.
func Effects(ctx context.Context) *managers.Effects { return &taskOf(ctx).effects }

// EffectID implements workflows.EffectID.
func EffectID(ctx context.Context) string {
	t := taskOf(ctx)
	t.gaveEffectID.Store(true)
	return t.IDs.step(t.run.ID)
}

// Number implements workflows.Attempt.
func Attempt(ctx context.Context) int { return taskOf(ctx).Attempt }

// Memo implements workflows.Memo.
func Memo(ctx context.Context) json.RawMessage { return taskOf(ctx).Memo }
