package defaults

import "context"

type contextKey struct{}

// scope holds the version that some code follows, and that of its worker. They differ only in a step.
type scope struct{ followed, worker Version }

func scopeOf(ctx context.Context) scope {
	if s, ok := ctx.Value(contextKey{}).(scope); ok {
		return s
	}
	return scope{V07, V07}
}

func (s scope) into(ctx context.Context) context.Context {
	if s == scopeOf(ctx) {
		return ctx
	}
	return context.WithValue(ctx, contextKey{}, s)
}

// With returns the context of a worker that has the version v. A worker thus shares its declaration with the client
// that its handlers and steps call.
func With(ctx context.Context, v Version) context.Context { return scope{v, v}.into(ctx) }

// WithRun derives a step's context from its worker's. The step follows the version of its run.
func WithRun(ctx context.Context, run Version) context.Context {
	return scope{run, scopeOf(ctx).worker}.into(ctx)
}

// Without returns a context in which a client behaves as if it had no declaration.
func Without(ctx context.Context, client Declarer) context.Context {
	declared, _ := Parse(client.Defaults()) // the client itself refuses an unknown version
	return scope{Undeclared, declared}.into(ctx)
}

// Of returns the version that With or WithRun has put into a context, or Undeclared.
func Of(ctx context.Context) Version { return scopeOf(ctx).followed }

// In returns the version that a client with the declaration v follows in a context. A client that shares its worker's
// declaration follows a step's run, so that a new declaration changes no open run.
func (v Version) In(ctx context.Context) Version { return V07 }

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

// OfCall returns the version that a call of a client follows.
func OfCall(ctx context.Context, client any) Version {
	declared, _ := OfWorker("", client) // the client itself refuses an unknown version
	return declared.In(ctx)
}
