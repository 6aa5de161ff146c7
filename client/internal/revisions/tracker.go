package revisions

import (
	"bytes"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
)

// Tracker notices when a client moves to another epoch. A restored cluster has a new epoch, and reuses revision numbers
// for new changes.
type Tracker struct {
	Logger *slog.Logger
	moves  atomic.Uint64

	mu      sync.Mutex
	current event.Epoch
}

// Meet records the epoch that a server has reported. It also stores the epoch in last, which belongs to that server
// and is guarded by mu. If the epoch has changed, it logs a warning.
func (e *Tracker) Meet(url string, last *event.Epoch, epoch event.Epoch) {
	e.mu.Lock()
	before := e.current
	e.current, *last = epoch, epoch
	moved := before != epoch && !before.IsZero()
	if moved {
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

// Moved reports whether the epoch has ever changed.
func (e *Tracker) Moved() bool { return e.moves.Load() > 0 }

// MovedTo returns the current epoch if the epoch has ever changed, and otherwise zero.
func (e *Tracker) MovedTo() event.Epoch {
	if !e.Moved() {
		return event.Epoch{}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.current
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
