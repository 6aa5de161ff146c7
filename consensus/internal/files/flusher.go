package files

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
)

const (
	FlushInterval = 100 * time.Millisecond
	// A flush to disk starts early when the unwritten changes exceed flushBytes.
	flushBytes = 8 << 20
	// memoryPerLeaf limits the memory that a flush uses. A flush may change one leaf page of the state's B+ tree for
	// each memoryPerLeaf bytes of the node's memory. A changed page needs about a quarter of that amount (ADR 103).
	memoryPerLeaf = 64 << 10
	// Rows with adjacent keys change few existing pages, however many they are. So the unwritten changes themselves
	// may take one byte for each memoryPerDirtyByte bytes of the node's memory. A flush needs several times their size.
	memoryPerDirtyByte = 8
	// Those bytes are counted only when a batch of entries is published. So a batch ends early once its entries have one
	// byte for each memoryPerBatchByte bytes of memory. An entry's changes can be many times as large as the entry.
	memoryPerBatchByte = 256
	// A flush of scattered rows rewrites most branch pages of the state's B+ tree, even if the rows are few. So if the
	// changes touch at least scatteredLeaves leaf pages, the flush waits for more changes. The flush then starts when
	// the changes touch gatheredLeaves pages, or after gatherTime.
	scatteredLeaves, gatheredLeaves = 128, 2560
	gatherTime                      = time.Second
	// Each flush also has a fixed cost: four syncs, and the last pages of each kind of row. So while a node applies at
	// least busyEntries in each interval, a flush waits for smallFlushBytes, but for at most busyIntervals or gatherTime.
	busyEntries, busyIntervals, smallFlushBytes = 8, 5, 2 << 20
	// flushIdle is how long the flusher sleeps while no entries are applied. Its only work then is to delete the files
	// that retention has dropped, once their last reader has finished.
	flushIdle = time.Second
	// The node takes a snapshot and truncates the Raft log after snapshotLogBytes of new entries. It keeps the last
	// trailingLogBytes for followers that were away for a while.
	SnapshotLogBytes = 64 << 20
	TrailingLogBytes = 128 << 20
	compactInterval  = time.Second
)

// FlushLoop periodically writes the changes from applied Raft entries to the disk. It is the only writer of the state
// and the journal. It sleeps while no entries are applied.
func (f *Files) FlushLoop() {
	defer f.Tasks.Done()
	turn := time.NewTimer(f.untilTurn())
	defer turn.Stop()
	var last time.Time
	var lastIndex uint64 // at the last tick
	for {
		due := true
		select {
		case <-turn.C:
			turn.Reset(f.untilTurn())
			index, _ := f.Progress.Get()
			due = !f.shouldPostponeFlush(time.Since(last), index-lastIndex)
			lastIndex = index
		case <-f.flushNow:
		case <-f.Closing:
			return
		}
		work := f.sealAndDelete
		if due {
			last, work = time.Now(), f.flushSome
		}
		applied := f.Progress.Watch()
		more, err := work()
		if err != nil {
			f.Fail(err)
			return
		}
		if due && !more && f.awaitApplied(applied) {
			turn.Reset(f.untilTurn())
		}
	}
}

// untilTurn returns the time until this node's next flush.
func (f *Files) untilTurn() time.Duration {
	var servers []raft.Server
	if r := f.Raft.Load(); r != nil {
		servers = r.GetConfiguration().Configuration().Servers
	}
	rank := slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == f.ServerID })
	return untilTurnOf(max(rank, 0), max(len(servers), 1), f.Config.FlushInterval, time.Now())
}

// untilTurnOf spreads the flushes of the members evenly over the interval, by their clocks. A flush delays the syncs of
// the Raft log on its disk, so commits would wait longer if the members flushed at the same moment.
func untilTurnOf(rank, members int, interval time.Duration, now time.Time) time.Duration {
	offset := interval / time.Duration(members) * time.Duration(rank)
	// The nearest turn would not do, because a timer may fire just before it.
	return now.Add(interval/4 - offset).Truncate(interval).Add(interval + offset).Sub(now)
}

// shouldPostponeFlush reports whether the next flush should wait for more changes, since large batches are cheaper to
// write. Its arguments are the time since the last flush, and the number of entries in the last interval.
func (f *Files) shouldPostponeFlush(waited time.Duration, entries uint64) bool {
	if waited >= gatherTime {
		return false
	}
	f.applying.Lock()
	defer f.applying.Unlock()
	core := f.Core.Load()
	if leaves := core.DirtyLeaves(); leaves >= scatteredLeaves {
		return leaves < gatheredLeaves
	}
	interval := f.Config.FlushInterval
	mayWait := (waited + interval).Round(interval) <= min(busyIntervals*interval, gatherTime) // until the next tick
	return entries >= busyEntries && mayWait && core.DirtyBytes() < smallFlushBytes
}

// awaitApplied waits until the node applies a Raft entry, but no longer than flushIdle. It reports whether it had to
// wait.
func (f *Files) awaitApplied(applied <-chan struct{}) bool {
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
	case <-f.Closing:
	}
	return true
}

// Flush writes and syncs all changes that were applied before the call.
func (f *Files) Flush() error {
	_, err := f.flushSome()
	return err
}

// flushSome writes the applied changes to the disk. It also does some background work on the journal, such as
// finalizing (sealing) full files and deleting expired files. It reports whether more work may remain.
func (f *Files) flushSome() (more bool, err error) {
	f.flushing.Lock()
	defer f.flushing.Unlock()
	f.applying.Lock()
	core := f.Core.Load()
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
func (f *Files) sealAndDelete() (more bool, err error) {
	f.flushing.Lock()
	defer f.flushing.Unlock()
	return f.sealAndDeleteLocked()
}

func (f *Files) sealAndDeleteLocked() (more bool, err error) {
	core := f.Core.Load()
	more, err = core.SealSome()
	if err != nil {
		return false, err
	}
	return more, core.RemoveRetained()
}

// flushSoon asks FlushLoop to write the applied changes to the disk now, instead of at its next tick. It never blocks.
func (f *Files) flushSoon() {
	wakeup.Send(f.flushNow)
}

// flushIsFull reports whether a larger flush would take too much of the node's memory.
func (f *Files) flushIsFull() bool {
	core, memory := f.Core.Load(), f.Config.MemoryBytes
	return int64(core.DirtyLeaves()) > memory/memoryPerLeaf || core.DirtyBytes() > memory/memoryPerDirtyByte
}

// awaitFlushRoom keeps the node from applying more entries while its unflushed changes are at their memory limit.
//
// Refusing new writes would not be enough. A follower keeps getting entries even if its disk is slow. The same is true
// of a node that replays its log.
func (f *Files) awaitFlushRoom() {
	for f.flushIsFull() {
		f.flushSoon()
		select {
		case <-f.flushBegan:
		case <-f.Closing:
			return
		}
	}
}

// CompactLoop takes a Raft snapshot whenever the log has grown enough. The state file already is the snapshot, so
// taking a snapshot only truncates the log. edri configures the log's size in bytes, but Raft counts entries, so the
// size is converted each time.
func (f *Files) CompactLoop() {
	defer f.Tasks.Done()
	ticker := time.NewTicker(compactInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if err := f.compact(); err != nil {
				f.Logger.Warn("raft log was not truncated", "error", err)
			}
		case <-f.Closing:
			return
		}
	}
}

func (f *Files) compact() error {
	r := f.Raft.Load()
	if r == nil || f.LogHeld() {
		return nil
	}
	if f.Log.BytesSince(f.compacted.Load()) < f.Config.SnapshotLogBytes && !f.Entries.takePostponed() {
		return nil
	}
	return f.Truncate(r, max(f.Log.TrailingCount(f.Config.TrailingLogBytes), MinTrailingLogs))
}

// Truncate deletes applied entries from the Raft log. It keeps the given number of entries at the end of the log.
func (f *Files) Truncate(r *raft.Raft, trailing uint64) error {
	index, _ := f.Progress.Get()
	if err := f.Reload(func(c *raft.ReloadableConfig) { c.TrailingLogs = trailing }); err != nil {
		return err
	}
	if err := r.Snapshot().Error(); err != nil {
		return err
	}
	f.compacted.Store(index)
	return nil
}

// LogErased returns the position of the last erasure whose earlier entries are known to have left the Raft log's files.
func (f *Files) LogErased() event.Position { return event.Position(f.logErased.Load()) }

// SetLogErased sets the result of LogErased.
func (f *Files) SetLogErased(erasure event.Position) { f.logErased.Store(uint64(erasure)) }

// MinTrailingLogs is the minimum number of entries that a truncation keeps. It prevents a gap between the state and the
// log, because Raft's internal entries do not advance the state's index.
const MinTrailingLogs = 64
