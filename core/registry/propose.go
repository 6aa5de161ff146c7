package registry

import (
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Proposer commits an operation and waits for its result; see consensus.Node.
type Proposer interface {
	Propose(ctx context.Context, op uint32, body []byte) error
}

// Apply makes a change. *event.Error check_failed says that another one came first.
func Apply(ctx context.Context, p Proposer, c Change) error {
	size := 0
	for _, encoded := range c.Puts {
		size += len(encoded)
	}
	if size > maxChangeBytes {
		return event.TooLarge("types that change at a time, in bytes", int64(size), maxChangeBytes)
	}
	return p.Propose(ctx, ops.ApplyTypes, c.encode())
}
