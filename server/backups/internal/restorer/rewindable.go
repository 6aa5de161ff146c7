package restorer

import (
	"errors"
	"slices"
	"sync"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/archive"
)

// A flush begins after this many bytes of entries, or of changes.
const (
	flushBytes = 8 << 20
	dirtyBytes = 32 << 20
)

// As in a node (ADR 103), a flush also begins when it has a leaf for each memoryPerLeaf bytes of memory, or a byte of
// changes for each memoryPerDirtyByte bytes.
const memoryPerLeaf, memoryPerDirtyByte = 64 << 10, 8

// rewindable is a state that can go back to any entry since its last flush. A flush runs beside apply.
type rewindable struct {
	dir   string
	cfg   core.Config
	state *core.State // nil while closed

	unflushed      []archive.Entry
	unflushedBytes int
	memoryBytes    int64 // of this process

	flushing sync.WaitGroup
	flushErr error // read after flushing.Wait
}

func (r *rewindable) open() error {
	state, err := core.Open(r.dir, r.cfg)
	if err != nil {
		return err
	}
	if err := state.Announce(); err != nil {
		return errors.Join(err, state.Close())
	}
	r.state = state
	return nil
}

// close drops the changes since the last flush.
func (r *rewindable) close() error {
	if r.state == nil {
		return nil
	}
	err := errors.Join(r.awaitFlush(), r.state.Close())
	r.state = nil
	r.unflushed = nil
	return err
}

// apply applies an entry as a follower does.
func (r *rewindable) apply(e archive.Entry) (outcomes []core.Outcome, err error) {
	switch e.Type {
	case archive.CommandEntry:
		outcomes, err = r.state.Apply(e.Index, e.Term, e.Data)
	case archive.ConfigurationEntry:
		err = r.state.ApplyConfiguration(e.Index, e.Term, e.Data)
	}
	if err != nil {
		return nil, err
	}
	r.state.Publish()
	r.state.Notify()
	r.unflushed = append(r.unflushed, e)
	r.unflushedBytes += len(e.Data)
	return outcomes, nil
}

// applied returns the entries with which rewind comes back to the present state, until the next flush.
func (r *rewindable) applied() []archive.Entry { return slices.Clip(r.unflushed) }

// rewind goes back to the last flush, and applies the entries.
func (r *rewindable) rewind(entries []archive.Entry) error {
	if err := r.close(); err != nil {
		return err
	}
	if err := r.open(); err != nil {
		return err
	}
	for _, e := range entries {
		if _, err := r.apply(e); err != nil {
			return err
		}
	}
	return nil
}

func (r *rewindable) flushIfDue() error {
	fitsMemory := int64(r.state.DirtyLeaves()) <= r.memoryBytes/memoryPerLeaf && r.state.DirtyBytes() <= r.memoryBytes/memoryPerDirtyByte
	if fitsMemory && r.unflushedBytes < flushBytes && r.state.DirtyBytes() < dirtyBytes {
		return nil
	}
	return r.startFlush()
}

// startFlush waits for the previous flush, and begins the next.
func (r *rewindable) startFlush() error {
	if err := r.awaitFlush(); err != nil {
		return err
	}
	r.unflushed = nil
	r.unflushedBytes = 0
	flush := r.state.Freeze()
	if flush == nil {
		return nil
	}
	r.flushing.Go(func() {
		r.flushErr = flush.Run()
		if r.flushErr == nil {
			r.flushErr = r.state.RemoveRetained()
		}
	})
	return nil
}

// awaitFlush returns the error of a flush once.
func (r *rewindable) awaitFlush() error {
	r.flushing.Wait()
	err := r.flushErr
	r.flushErr = nil
	return err
}
