package callkey

import (
	"context"
	"time"
)

// Header carries the key to the node.
const Header = "Edri-Call-Key"

// Life is how long the cluster remembers a key. A dialog of the console may stay open over a weekend.
const Life = 7 * 24 * time.Hour

type contextKey struct{}

// With returns a context for one call with the key.
func With(ctx context.Context, key string) context.Context {
	return context.WithValue(ctx, contextKey{}, key)
}

// Of returns the key that With has set, or "".
func Of(ctx context.Context) string {
	key, _ := ctx.Value(contextKey{}).(string)
	return key
}
