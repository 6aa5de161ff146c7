package workflows

import (
	"fmt"
	"math/rand/v2"

	"github.com/edri-io/edri/workflows/internal/machine"
)

// Random returns the run's random numbers, the same on each replay.
func Random(ctx Context) *rand.Rand { return machine.Random(ctx) }

// NewID returns a random id of 32 hexadecimal digits, the same on each replay. Do not use it as an idempotency
// key: after a restore, other work may get the same id. Use EffectID.
func NewID(ctx Context) string {
	r := machine.Random(ctx)
	return fmt.Sprintf("%016x%016x", r.Uint64(), r.Uint64())
}
