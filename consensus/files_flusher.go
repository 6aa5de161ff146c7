package consensus

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/base/wakeup"
)

const (
	flushInterval = 100 * time.Millisecond
	// A flush to disk starts early when the unwritten changes exceed flushBytes.
	flushBytes = 8 << 20
	// memoryPerLeaf limits the memory that a flush uses. A flush may change one leaf page of the state's B+ tree for
	// each memoryPerLeaf bytes of the node's memory. A changed page needs about a quarter of that amount (ADR 103).
	memoryPerLeaf = 64 << 10
	// A flush of scattered rows rewrites most branch pages of the state's B+ tree, even if the rows are few. So if the
	// changes touch at least scatteredLeaves leaf pages, the flush waits for more changes. The flush then starts when
	// the changes touch gatheredLeaves pages, or after gatherTime.
	scatteredLeaves, gatheredLeaves = 128, 2560
	gatherTime                      = time.Second
	// flushIdle is how long the flusher sleeps while no entries are applied. Its only work then is to delete the files
	// that retention has dropped, once their last reader has finished.
	flushIdle = time.Second
	// The node takes a snapshot and truncates the Raft log after snapshotLogBytes of new entries. It keeps the last
	// trailingLogBytes for followers that were away for a while.
	snapshotLogBytes = 64 << 20
	trailingLogBytes = 128 << 20
	compactInterval  = time.Second
)

// flushLoop periodically writes the changes from applied Raft entries to the disk. It is the only writer of the state
// and the journal. It sleeps while no entries are applied.
func (f *files) flushLoop() {
	defer f.tasks.Done()
	ticker := time.NewTicker(f.cfg.flushInterval)
	defer ticker.Stop()
	var last time.Time
	for {
		due := true
		select {
		case <-ticker.C:
			due = time.Since(last) >= gatherTime || !f.shouldPostponeFlush()
		case <-f.flushNow:
		case <-f.closing:
			return
		}
		work := f.sealAndDelete
		if due {
			last, work = time.Now(), f.flushSome
		}
		applied := f.progress.watch()
		more, err := work()
		if err != nil {
			f.fail(err)
			return
		}
		if due && !more && f.awaitApplied(applied) {
			ticker.Reset(f.cfg.flushInterval)
		}
	}
}

// shouldPostponeFlush reports whether the next flush should wait for more changes. Changes that are scattered across
// the state file are cheaper to write in large batches.
func (f *files) shouldPostponeFlush() bool {
	f.applying.Lock()
	defer f.applying.Unlock()
	leaves := f.core.Load().DirtyLeaves()
	return scatteredLeaves <= leaves && leaves < gatheredLeaves
}

// awaitApplied waits until the node applies a Raft entry, but no longer than flushIdle. It reports whether it had to
// wait.
func (f *files) awaitApplied(applied <-chan struct{}) bool {
	select {
	case <-applied:
		return false
	default:
	}
	idle := time.NewTimer(flushIdle)
	defer idle.Stop()
	select {
	case <-applied:
	case <-idle.C:
	case <-f.closing:
	}
	return true
}

// flush writes and syncs all changes that were applied before the call.
func (f *files) flush() error {
	_, err := f.flushSome()
	return err
}

// flushSome writes the applied changes to the disk. It also does some background work on the journal, such as
// finalizing (sealing) full files and deleting expired files. It reports whether more work may remain.
func (f *files) flushSome() (more bool, err error) {
	f.flushing.Lock()
	defer f.flushing.Unlock()
	f.applying.Lock()
	core := f.core.Load()
	flush := core.Freeze()
	f.applying.Unlock()
	wakeup.Send(f.flushBegan)
	if flush == nil {
		return f.sealAndDeleteLocked()
	}
	if err := flush.Run(); err != nil {
		return false, err
	}
	return true, core.RemoveRetained()
}

// sealAndDelete finalizes (seals) full journal files and deletes expired files, without a flush. Erasures and the
// archive wait for that work, so it must continue while a flush is postponed.
func (f *files) sealAndDelete() (more bool, err error) {
	f.flushing.Lock()
	defer f.flushing.Unlock()
	return f.sealAndDeleteLocked()
}

func (f *files) sealAndDeleteLocked() (more bool, err error) {
	core := f.core.Load()
	more, err = core.SealSome()
	if err != nil {
		return false, err
	}
	return more, core.RemoveRetained()
}

// flushSoon asks flushLoop to write the applied changes to the disk now, instead of at its next tick. It never blocks.
func (f *files) flushSoon() {
	wakeup.Send(f.flushNow)
}

// flushIsFull reports whether a larger flush would take too much of the node's memory.
func (f *files) flushIsFull() bool {
	return int64(f.core.Load().DirtyLeaves()) > f.cfg.memoryBytes/memoryPerLeaf
}

// awaitFlushRoom keeps the node from applying more entries while its unflushed changes are at their memory limit.
//
// Refusing new writes would not be enough. A follower keeps getting entries even if its disk is slow. The same is true
// of a node that replays its log.
func (f *files) awaitFlushRoom() {
	for f.flushIsFull() {
		f.flushSoon()
		select {
		case <-f.flushBegan:
		case <-f.closing:
			return
		}
	}
}

// compactLoop takes a Raft snapshot whenever the log has grown enough. The state file already is the snapshot, so
// taking a snapshot only truncates the log. edri configures the log's size in bytes, but Raft counts entries, so the
// size is converted each time.
func (f *files) compactLoop() {
	defer f.tasks.Done()
	ticker := time.NewTicker(compactInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if err := f.compact(); err != nil {
				f.logger.Warn("raft log was not truncated", "error", err)
			}
		case <-f.closing:
			return
		}
	}
}

func (f *files) compact() error {
	r := f.raft.Load()
	if r == nil || f.logHeld() {
		return nil
	}
	if f.log.BytesSince(f.compacted.Load()) < f.cfg.snapshotLogBytes && !f.entries.takePostponed() {
		return nil
	}
	return f.truncate(r, max(f.log.TrailingCount(f.cfg.trailingLogBytes), minTrailingLogs))
}

// truncate deletes applied entries from the Raft log. It keeps the given number of entries at the end of the log.
func (f *files) truncate(r *raft.Raft, trailing uint64) error {
	index, _ := f.progress.get()
	if err := f.reload(func(c *raft.ReloadableConfig) { c.TrailingLogs = trailing }); err != nil {
		return err
	}
	if err := r.Snapshot().Error(); err != nil {
		return err
	}
	f.compacted.Store(index)
	return nil
}

// minTrailingLogs is the minimum number of entries that a truncation keeps. It prevents a gap between the state and the
// log, because Raft's internal entries do not advance the state's index.
const minTrailingLogs = 64
