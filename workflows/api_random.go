package workflows

import "fmt"

// NewID returns a random id of 32 hexadecimal digits, the same on each replay. Do not use it as an idempotency
// key: after a restore, other work may get the same id. Use EffectID.
func NewID(ctx Context) string {
	r := Random(ctx)
	return fmt.Sprintf("%016x%016x", r.Uint64(), r.Uint64())
}
