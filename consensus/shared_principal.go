package consensus

import "context"

type askerKey struct{}

// AskedBy returns a context for calls that change the cluster. The events that record these changes name the principal
// as the caller who made them. An empty principal is anonymous.
func AskedBy(ctx context.Context, principal string) context.Context {
	return context.WithValue(ctx, askerKey{}, principal)
}

func askerOf(ctx context.Context) string {
	principal, _ := ctx.Value(askerKey{}).(string)
	return principal
}
