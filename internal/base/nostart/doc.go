// Package nostart lets a tool create a subscription without a start.
//
// A program's subscription begins at the first event by default. The command line and a node's workers have no
// default, because both skipping and replaying can do harm. Without a start, the node creates the subscription only if
// it matches no stored event.
package nostart

import (
	"context"
	"strings"

	"github.com/edri-io/edri/event"
)

type contextKey struct{}

// Ask returns a context in which a client sends no start if it gets the zero managers.Start.
func Ask(ctx context.Context) context.Context { return context.WithValue(ctx, contextKey{}, true) }

// Asked reports whether a context comes from Ask.
func Asked(ctx context.Context) bool { return ctx.Value(contextKey{}) != nil }

// IsRefusal reports whether the node has refused a subscription because it needs a start.
func IsRefusal(err error) bool {
	return event.CodeOf(err) == event.CodeInvalid && strings.HasPrefix(event.AsError(err).Message, "start: is missing, and")
}
