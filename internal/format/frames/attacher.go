package frames

import "context"

// Attacher attaches a member to the tunnel whose opening event it handles, and so settles the delivery.
// ctx bounds the call, and life the End. The effects of the End's commits are a *managers.Effects.
//
// Package client puts an Attacher into the context of such a delivery, and package managers calls it.
type Attacher func(ctx, life context.Context) (*End, error)

type attacherKey struct{}

// WithAttacher returns a context that has an Attacher.
func WithAttacher(ctx context.Context, a Attacher) context.Context {
	return context.WithValue(ctx, attacherKey{}, a)
}

// AttacherOf returns the Attacher of a context, or nil.
func AttacherOf(ctx context.Context) Attacher {
	a, _ := ctx.Value(attacherKey{}).(Attacher)
	return a
}
