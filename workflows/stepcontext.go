package workflows

import (
	"context"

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

// Effects returns the step's effects, to which its function can add events and changes of keys.
// They are committed together with the step's result, or not at all if the step fails. Do not use
// them after the function has returned.
func Effects(ctx context.Context) *managers.Effects { return &taskOf(ctx).effects }

// EffectID returns an id that is unique to a step and the same for all its attempts. Use it as the
// idempotency key in external systems. It survives a deploy and a retry of the run. After a restore, a step
// with the same name and input has the same id again. A reset gives unfinished steps other ids.
func EffectID(ctx context.Context) string {
	t := taskOf(ctx)
	t.gaveEffectID.Store(true)
	return t.ids.step(t.r.run.ID)
}

// Attempt returns the number of the step's current attempt, counting from 1.
func Attempt(ctx context.Context) int { return taskOf(ctx).attempt }
