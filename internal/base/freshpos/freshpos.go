package freshpos

import "context"

type contextKey struct{}

// With returns a context with the mark.
func With(ctx context.Context) context.Context { return context.WithValue(ctx, contextKey{}, true) }

// In reports whether ctx has the mark.
func In(ctx context.Context) bool { return ctx.Value(contextKey{}) != nil }
