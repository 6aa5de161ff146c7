package workflows

import (
	"context"
	"encoding/json"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/attempt"
)

// Effects returns the step's effects, to which its function can add events and changes of keys.
// They are committed together with the step's result, or not at all if the step fails. Do not use
// them after the function has returned.
func Effects(ctx context.Context) *managers.Effects { return attempt.Effects(ctx) }

// EffectID returns an id that is unique to a step and the same for all its attempts. Use it as the
// idempotency key in external systems. It survives a deploy and a retry of the run. After a restore, a step
// with the same name and input has the same id again. A reset gives unfinished steps other ids.
func EffectID(ctx context.Context) string { return attempt.EffectID(ctx) }

// Attempt returns the number of the step's current attempt, counting from 1.
func Attempt(ctx context.Context) int { return attempt.Number(ctx) }

// Memo returns the memo (the JSON metadata) of a step's run, or nil if the run has none. The caller must not change it.
func Memo(ctx context.Context) json.RawMessage { return attempt.Memo(ctx) }

// Heartbeat reports that a step is alive. Call it more often than StepOptions.Heartbeat. The second argument
// (details) describes the step's progress; nil keeps the previous details. The next attempt reads them with
// HeartbeatDetails, and the error of a heartbeat timeout includes them.
//
// Heartbeat returns an *Error if JSON cannot hold all of the details or they nest too deeply (ErrorInvalid), or if they
// exceed 64 KiB (ErrorTooLarge). The previous details are then kept, and the heartbeat still counts.
func Heartbeat(ctx context.Context, details any) error { return attempt.Heartbeat(ctx, details) }

// HeartbeatDetails returns the last details that earlier attempts of a step gave to Heartbeat, so that this attempt can
// continue from there. The earlier attempts may have done more than the details say. ok is false if no details are
// known, or they cannot be decoded into a T: then the step must start from the beginning.
//
// The details are up to date if the attempt failed, timed out, or returned when its worker was
// stopped. If the worker was lost, only recorded details are known. They may be behind by ten
// seconds plus a fiftieth of the attempt's running time.
func HeartbeatDetails[T any](ctx context.Context) (details T, ok bool) {
	return attempt.HeartbeatDetails[T](ctx)
}
