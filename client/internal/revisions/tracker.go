package revisions

import (
	"bytes"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
)

// maxSeen limits how many streams and keys the client tracks after a restore, in each of the two maps of a
// Tracker. If a stream or key is evicted, the program must read it again before a write may require a revision of it.
const maxSeen = 50_000

// Tracker keeps a program from relying on revisions that it read before a restore. A restored cluster has a new
// epoch, and reuses revision numbers for new changes.
//
// After the epoch changes, this type records the highest revision that the client has seen of each stream and key. The
// client refuses a write that expects a higher revision. The cluster refuses a write that expects a lower one.
type Tracker struct {
	Logger *slog.Logger
	moves  atomic.Uint64

	mu      sync.Mutex
	current event.Epoch
	// These maps hold the highest revision of each stream and key that the client has seen in the current epoch. New
	// entries go into the first map. When that map is full, it replaces the second. Both are nil until the epoch first
	// changes.
	seen, older map[Name]uint64
}

// Meet records the epoch that a server has reported. It also stores the epoch in last, which belongs to that server
// and is guarded by mu. If the epoch has changed, it forgets all known revisions and logs a warning.
func (e *Tracker) Meet(url string, last *event.Epoch, epoch event.Epoch) {
	e.mu.Lock()
	before := e.current
	e.current, *last = epoch, epoch
	moved := before != epoch && !before.IsZero()
	if moved {
		e.seen, e.older = map[Name]uint64{}, nil
		e.moves.Add(1)
	}
	e.mu.Unlock()
	if moved {
		e.Logger.Warn(origin.MovedWarning, "server", url, "epoch", epoch.String(), "before", before.String())
	}
}

// Of returns the epoch that Meet has stored for a server. If the server has not reported an epoch yet, the result
// is the current epoch.
func (e *Tracker) Of(last *event.Epoch) event.Epoch {
	e.mu.Lock()
	defer e.mu.Unlock()
	if last.IsZero() {
		return e.current
	}
	return *last
}

// Moved reports whether the epoch has ever changed. Until then, the tracker records nothing.
func (e *Tracker) Moved() bool { return e.moves.Load() > 0 }

// Saw records that the program has received a revision of a stream or key in the given epoch.
func (e *Tracker) Saw(epoch event.Epoch, r Name, revision uint64) {
	if !e.Moved() {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if epoch != e.current {
		return
	}
	if len(e.seen) >= maxSeen {
		e.seen, e.older = map[Name]uint64{}, e.seen
	}
	e.seen[r] = max(revision, e.seen[r], e.older[r])
}

// highest returns the highest revision of the stream or key r that the client has seen in an epoch, or 0.
func (e *Tracker) highest(epoch event.Epoch, r Name) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	if epoch != e.current {
		return 0
	}
	return max(e.seen[r], e.older[r])
}

// Stay returns a function that fails with epoch_changed if the epoch has changed since stay was called. Use it for work
// that spans several calls.
func (e *Tracker) Stay(consequence string) (check func() error) {
	moves := e.moves.Load()
	return func() error {
		if e.moves.Load() == moves {
			return nil
		}
		return event.Errorf(event.CodeEpochChanged, "the cluster was restored or replaced, so %s", consequence)
	}
}

// EpochOf converts the epoch in a message.
func EpochOf(encoded []byte) (epoch event.Epoch) {
	copy(epoch[:], encoded)
	return epoch
}

// CheckEpoch returns epoch_changed if the cluster's epoch (got) differs from the expected epoch (want). A zero
// expected epoch accepts every cluster.
func CheckEpoch(want event.Epoch, got []byte) *event.Error {
	if want.IsZero() || bytes.Equal(want[:], got) {
		return nil
	}
	return event.Errorf(event.CodeEpochChanged, "the cluster's epoch is no longer %s: it was restored or replaced", want)
}
