package defaults

import (
	"cmp"
	"context"
)

type contextKey struct{}

// With returns a context whose calls follow the version v, unless their client has a declaration of its own.
// A worker thus shares its declaration with the client that its handlers and steps call.
func With(ctx context.Context, v Version) context.Context {
	if v == Of(ctx) {
		return ctx
	}
	return context.WithValue(ctx, contextKey{}, v)
}

// Of returns the version that With has put into a context, or Undeclared.
func Of(ctx context.Context) Version {
	v, _ := ctx.Value(contextKey{}).(Version)
	return v
}

// Declarer is a cluster, as a worker sees it, whose client can have a declaration.
type Declarer interface {
	// Defaults returns the client's declaration, or "".
	Defaults() string
}

// OfWorker returns the version of a worker that has a declaration, or "", and works for a cluster.
func OfWorker(declared string, cluster any) (Version, error) {
	worker, err := Parse(declared)
	declarer, ok := cluster.(Declarer)
	if err != nil || !ok {
		return worker, err
	}
	client, err := Parse(declarer.Defaults())
	if err != nil {
		return Undeclared, err
	}
	return Shared(worker, client)
}

// OfCall returns the version that a call of a client follows: the client's declaration, or else that of the context.
func OfCall(ctx context.Context, client any) Version {
	declared, _ := OfWorker("", client) // the client itself refuses an unknown version
	return cmp.Or(declared, Of(ctx))
}
