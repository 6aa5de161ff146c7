package frames

import "context"

// Effects encodes the operations that a handler commits with a write; nil: there are none.
type Effects func() ([][]byte, error)

// Attacher connects a handler with a tunnel. Package client puts it into the context of the delivery that
// opens the tunnel, and package managers calls it. E is managers.Effects.
type Attacher[E any] struct {
	// Attach attaches the member to the tunnel, and so settles the delivery. ctx bounds the call, and life the End.
	Attach func(ctx, life context.Context) (*End, error)
	// Encode returns the operations of effects.
	Encode func(*E) ([][]byte, error)
}

type attacherKey struct{}

// WithAttacher returns a context that has an Attacher.
func WithAttacher[E any](ctx context.Context, a Attacher[E]) context.Context {
	return context.WithValue(ctx, attacherKey{}, a)
}

// AttacherOf returns the Attacher of a context, if it has one.
func AttacherOf[E any](ctx context.Context) (Attacher[E], bool) {
	a, ok := ctx.Value(attacherKey{}).(Attacher[E])
	return a, ok
}
