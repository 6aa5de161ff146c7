package seen

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/edri-io/edri/event"
)

// maxNames limits each of the two maps of a Revisions. The work must read an evicted stream or key again.
const maxNames = 50_000

// Name identifies a key or a stream. For a stream, the bucket is empty.
type Name struct{ bucket, name string }

// Stream returns the Name of a stream.
func Stream(name string) Name { return Name{name: name} }

// Key returns the Name of a key. An empty bucket means the default bucket.
func Key(bucket, key string) Name { return Name{bucket: cmp.Or(bucket, "default"), name: key} }

// String names the stream or key in an error.
func (n Name) String() string {
	if n.bucket == "" {
		return fmt.Sprintf("stream %q", n.name)
	}
	return fmt.Sprintf("key %q of bucket %q", n.name, n.bucket)
}

// Revisions has the highest revision of each stream and key that a piece of work has seen in one epoch. A nil
// Revisions records nothing.
type Revisions struct {
	outers    []*Revisions // also get each revision that is recorded here
	isAttempt bool
	isForeign bool

	mu    sync.Mutex
	epoch event.Epoch // zero until the first read, except in an attempt
	ended bool
	// New entries go into the first map. When that map is full, it replaces the second.
	newer, older map[Name]uint64
}

type contextKey struct{}

// In returns the Revisions of the work that ctx belongs to, or nil.
func In(ctx context.Context) *Revisions {
	r, _ := ctx.Value(contextKey{}).(*Revisions)
	return r
}

// Attempt begins an attempt of a worker that has moved to the given epoch. If the epoch is zero, the worker has never
// moved, and Attempt returns ctx and nil. Call End when the attempt is over.
func Attempt(ctx context.Context, epoch event.Epoch) (context.Context, *Revisions) {
	if epoch.IsZero() {
		return ctx, nil
	}
	r := &Revisions{isAttempt: true, epoch: epoch}
	return context.WithValue(ctx, contextKey{}, r), r
}

// ForeignAttempt is like Attempt for a handler in another language. That handler reads through its own clients, so its
// SDK checks its revisions.
func ForeignAttempt(ctx context.Context, epoch event.Epoch) (context.Context, *Revisions) {
	ctx, r := Attempt(ctx, epoch)
	if r != nil {
		r.isForeign = true
	}
	return ctx, r
}

// Begin begins work that expects only revisions which it reads itself. Its reads also count for the work that ctx
// belongs to.
func Begin(ctx context.Context) context.Context {
	return BeginFor(ctx, In(ctx))
}

// BeginFor is like Begin, but the reads count for no other work than the given.
func BeginFor(ctx context.Context, outers ...*Revisions) context.Context {
	return context.WithValue(ctx, contextKey{}, &Revisions{outers: outers})
}

// End forgets all revisions and records no more, because a goroutine may keep the context.
func (r *Revisions) End() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended, r.newer, r.older = true, nil, nil
}

// IsAttemptIn reports whether the work is an attempt of a worker that has moved to the epoch. Its writes need a check
// even if they use a new client.
func (r *Revisions) IsAttemptIn(epoch event.Epoch) bool {
	return r != nil && r.isAttempt && r.epoch == epoch
}

// IsForeign reports whether the work has begun with ForeignAttempt.
func (r *Revisions) IsForeign() bool { return r != nil && r.isForeign }

// Saw records that the work has received a revision from the given epoch.
func (r *Revisions) Saw(epoch event.Epoch, name Name, revision uint64) {
	if r == nil {
		return
	}
	for _, outer := range r.outers {
		outer.Saw(epoch, name, revision)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.epoch.IsZero() {
		r.epoch = epoch
	}
	if r.ended || epoch != r.epoch {
		return
	}
	if r.newer == nil || len(r.newer) >= maxNames {
		r.newer, r.older = map[Name]uint64{}, r.newer
	}
	r.newer[name] = max(revision, r.newer[name], r.older[name])
}

// Highest returns the highest revision of a stream or key that the work has seen in an epoch, or 0.
func (r *Revisions) Highest(epoch event.Epoch, name Name) uint64 {
	if r == nil {
		return 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if epoch != r.epoch {
		return 0
	}
	return max(r.newer[name], r.older[name])
}
