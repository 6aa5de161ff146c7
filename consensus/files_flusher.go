package consensus

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/base/wakeup"
)

const (
	flushInterval = 100 * time.Millisecond
	// A flush starts early when this much has changed.
	flushBytes = 8 << 20
	// A flush may change one leaf of the state for each memoryPerLeaf bytes of the node's memory. It takes
	// about a quarter of that for a leaf (ADR 103).
	memoryPerLeaf = 64 << 10
	// Rows that lie in scatteredLeaves leaves or more wait until there are gatheredLeaves, at most for
	// gatherTime. A flush of such rows writes most branch pages anew, however few the rows are.
	scatteredLeaves, gatheredLeaves = 128, 2560
	gatherTime                      = time.Second
	// While nothing is applied, only files that retention has ended may be left to delete, once
	// nobody reads them any more.
	flushIdle = time.Second
	// A snapshot, and with it truncation of the raft log, is due after this much
	// log, and this much is kept for followers that were away for a while.
	snapshotLogBytes = 64 << 20
	trailingLogBytes = 128 << 20
	compactInterval  = time.Second
)

// flushLoop writes apply's changes to the disk. It is the only writer of the state
// and the journal. While nothing is applied it rests.
func (f *files) flushLoop() {
	defer f.tasks.Done()
	ticker := time.NewTicker(f.cfg.flushInterval)
	defer ticker.Stop()
	var last time.Time
	for {
		due := true
		select {
		case <-ticker.C:
			due = time.Since(last) >= gatherTime || !f.gathers()
		case <-f.flushNow:
		case <-f.closing:
			return
		}
		work := f.tidy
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

// gathers reports whether the next flush should wait for more rows.
func (f *files) gathers() bool {
	f.applying.Lock()
	defer f.applying.Unlock()
	leaves := f.core.Load().DirtyLeaves()
	return scatteredLeaves <= leaves && leaves < gatheredLeaves
}

// awaitApplied waits until something is applied, at most for flushIdle, and reports whether it had to wait.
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

// flush makes durable all that was applied when it was called.
func (f *files) flush() error {
	_, err := f.flushSome()
	return err
}

// flushSome flushes, does a piece of the work that flushes leave for later, and reports whether
// there may be more of it.
func (f *files) flushSome() (more bool, err error) {
	f.flushing.Lock()
	defer f.flushing.Unlock()
	f.applying.Lock()
	core := f.core.Load()
	flush := core.Freeze()
	f.applying.Unlock()
	wakeup.Send(f.flushBegan)
	if flush == nil {
		return f.tidyLocked()
	}
	if err := flush.Run(); err != nil {
		return false, err
	}
	return true, core.RemoveRetained()
}

// tidy is flushSome without the flush. Erasures and the archive wait for that work, also while rows gather.
func (f *files) tidy() (more bool, err error) {
	f.flushing.Lock()
	defer f.flushing.Unlock()
	return f.tidyLocked()
}

func (f *files) tidyLocked() (more bool, err error) {
	core := f.core.Load()
	more, err = core.SealSome()
	if err != nil {
		return false, err
	}
	return more, core.RemoveRetained()
}

// flushSoon wakes the flusher before its time; it never waits.
func (f *files) flushSoon() {
	wakeup.Send(f.flushNow)
}

// flushIsFull reports whether a larger flush would take too much of the node's memory.
func (f *files) flushIsFull() bool {
	return int64(f.core.Load().DirtyLeaves()) > f.cfg.memoryBytes/memoryPerLeaf
}

// awaitFlushRoom holds apply back until a full flush has begun. Admission cannot do that: a follower
// gets entries however slow its disk is, and so does a node that replays its log.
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

// compactLoop takes a snapshot, which only truncates the raft log since the
// state file is the snapshot, when enough log has come together. Raft counts
// entries, but bytes fill a disk, so the counts are derived each time.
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

// truncate deletes the entries of Raft's log that the state has, but for the last ones.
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

// minTrailingLogs keeps the log joined to the state, whose index does not count
// raft's own entries.
const minTrailingLogs = 64
