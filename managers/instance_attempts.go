package managers

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/edri-io/edri/internal/seen"
)

// openAttempts are the deliveries and tunnels that a process has after a restore. A get names none of them, so its
// read counts for each; see package seen.
type openAttempts struct {
	mu   sync.Mutex
	open map[*seen.Revisions]struct{}
}

// add adds the attempt that ctx belongs to, until remove is called.
func (a *openAttempts) add(ctx context.Context) (remove func()) {
	known := seen.In(ctx)
	if known == nil {
		return func() {}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.open == nil {
		a.open = map[*seen.Revisions]struct{}{}
	}
	a.open[known] = struct{}{}
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.open, known)
	}
}

// reading returns a context whose reads count for the attempts that are open now.
func (a *openAttempts) reading(ctx context.Context) context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.open) == 0 {
		return ctx
	}
	return seen.BeginFor(ctx, slices.Collect(maps.Keys(a.open))...)
}
