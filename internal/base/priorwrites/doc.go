// Package priorwrites tells a client that its user has written through other clients before.
//
// A client's reads wait for that client's own writes. Each command of the command line has a new client, but its user
// expects to see the result of the previous command.
package priorwrites

import "context"

type contextKey struct{}

// Assume returns a context in which a read without a consistency waits for all earlier writes as a stale read does for
// its client's own: for a limited time, so that it also works without a quorum.
func Assume(ctx context.Context) context.Context { return context.WithValue(ctx, contextKey{}, true) }

// Assumed reports whether a context comes from Assume.
func Assumed(ctx context.Context) bool { return ctx.Value(contextKey{}) != nil }
