package core

import (
	"fmt"

	"github.com/edri-io/edri/store"
)

// Flush holds the state's changes up to one Raft index, while they wait to be written to disk.
type Flush struct {
	core   *State
	frozen *store.Frozen
	meta   *Meta
}

// Freeze collects all changes that readers can already see, so that Flush.Run can write them to disk. It returns nil if
// they are already on disk. Only one Flush may exist at a time: its Run must succeed before the next Freeze. Call
// Freeze on the goroutine that calls Apply.
func (c *State) Freeze() *Flush {
	meta := c.published.Load()
	frozen := c.db.Freeze()
	if frozen == nil {
		return nil
	}
	return &Flush{core: c, frozen: frozen, meta: meta}
}

// Run writes the flush to disk. It writes the journal first, so that the state never refers to events that were lost in
// a crash. Any goroutine may call it, once. After an error the node must stop.
func (f *Flush) Run() error {
	if err := f.core.journal.Flush(f.meta.Mark.Last); err != nil {
		return fmt.Errorf("flush journal up to %d: %w", f.meta.Mark.Last, err)
	}
	if err := f.core.db.Flush(f.frozen); err != nil {
		return fmt.Errorf("flush state at index %d: %w", f.meta.Index, err)
	}
	f.core.durable.Store(f.meta)
	_, err := f.core.SealSome()
	return err
}

// SealSome continues to finish (seal) full journal files, a little in each call. Flush.Run leaves this work for later.
// SealSome reports whether work remains; see log.Journal.SealSome. Call it periodically while there are no changes to
// write to disk.
func (c *State) SealSome() (more bool, err error) { return c.journal.SealSome() }

// RemoveRetained frees disk space by removing some of the journal files whose events retention has deleted. It
// considers only deletions that are already recorded on disk. The goroutine that flushes calls it after each flush.
// After an error the node must stop.
func (c *State) RemoveRetained() error {
	return c.journal.Remove(c.durable.Load().Mark)
}

// Durable returns the state's metadata, such as the applied index, as it was last written to disk.
func (c *State) Durable() Meta { return *c.durable.Load() }

// DurableIndex returns the index of the last entry whose effects are on disk.
func (c *State) DurableIndex() uint64 { return c.durable.Load().Index }

// DirtyLeaves estimates how many data pages of the state file the next write to disk will change. Call it on the
// goroutine that calls Apply.
func (c *State) DirtyLeaves() int {
	return c.db.DirtyLeaves() + len(c.applier.heads.Changed()) // changed streams are not in c.db until Publish writes them
}

// DirtyBytes returns about how much a flush would write.
func (c *State) DirtyBytes() int64 {
	return int64(c.db.DirtyBytes()) + c.journal.DirtyBytes()
}
