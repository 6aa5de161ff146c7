package connlimit

import "context"

type refusalsKey struct{}

// WithRefusals passes a node's counter of refusals to the services that run in its process.
func WithRefusals(ctx context.Context, count func(limit string)) context.Context {
	return context.WithValue(ctx, refusalsKey{}, count)
}

// Refusals returns the counter for Config.Refused, or nil outside a node.
func Refusals(ctx context.Context) func(limit string) {
	count, _ := ctx.Value(refusalsKey{}).(func(string))
	return count
}
