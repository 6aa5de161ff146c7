package consensus

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/store"
)

const raftDir = "raft"

// openLog opens the Raft log and checks that it matches the state.
func (f *files) openLog(generation string, applied uint64) (*raftlog.Log, error) {
	dir := filepath.Join(f.gens.dir, raftDir)
	cfg := raftlog.Config{
		Fatal:        f.failWith,
		Leading:      f.replaceable,
		SegmentBytes: f.cfg.logSegmentBytes,
		Seam:         f.gens.seam,
		Logger:       f.logger,
	}
	if err := f.finishLogSwap(); err != nil {
		return nil, fmt.Errorf("open raft log: %w", err)
	}
	l, err := raftlog.Open(dir, cfg)
	if errors.Is(err, raftlog.ErrCorrupt) {
		if err = f.salvageLog(applied, err, cfg); err == nil {
			l, err = raftlog.Open(dir, cfg)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open raft log: %w", err)
	}
	join := func() error { return f.reconcileLog(l, generation, applied) }
	if f.resyncing() {
		join = func() error { return f.setResyncFloor(l) }
	}
	if err := join(); err != nil {
		_ = l.Close() // the earlier error is more useful
		return nil, err
	}
	return l, nil
}

// reconcileLog checks that log and state belong together:
//
//	log   first ───────────────────────── last
//	state            applied ▲
//
// Entries are written before they are committed and applied. So the log ends at or after the applied index, and begins
// at most one entry after it.
//
// The exception is a state that came from another node: the log may end before that state until the leader sends more
// entries. Raft would then append with a gap, so reconcileLog empties such a log.
//
// reconcileLog also empties a log that conflicts with an installed state, which happens if a crash kept Raft from
// removing the log. The conflicting entries were never committed.
func (f *files) reconcileLog(l *raftlog.Log, generation string, applied uint64) error {
	first, err := l.FirstIndex()
	if err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	last, err := l.LastIndex()
	if err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	origin, err := readOrigin(generation)
	if err != nil {
		return err
	}
	f.entries.setBase(origin)
	if applied > max(last, origin.Index) {
		return fmt.Errorf("%w: the state has applied entry %d, the raft log ends at %d: %w", store.ErrCorrupt, applied, last, ErrReplace)
	}
	conflicts, err := conflictsWith(l, origin, first, last)
	if err != nil {
		return err
	}
	if last > 0 && last < applied || conflicts && applied == origin.Index {
		f.logger.Info("emptying the raft log, which does not lead to the installed state", "first", first, "last", last, "applied", applied)
		if err := l.DeleteRange(first, last); err != nil {
			return fmt.Errorf("empty raft log: %w", err)
		}
		return nil
	}
	if last > 0 && first > applied+1 {
		return fmt.Errorf("%w: the state has applied entry %d, the raft log begins at %d", store.ErrCorrupt, applied, first)
	}
	return nil
}

// conflictsWith reports whether the log has an entry with a different term at the installed snapshot's last index.
func conflictsWith(l *raftlog.Log, origin snapshotOrigin, first, last uint64) (bool, error) {
	if origin.Index == 0 || origin.Index < first || origin.Index > last {
		return false, nil
	}
	var entry raft.Log
	if err := l.GetLog(origin.Index, &entry); err != nil {
		return false, fmt.Errorf("read raft log: %w", err)
	}
	return entry.Term != origin.Term, nil
}

// isEmpty reports whether this node has neither Raft log entries nor a state. It ignores a stored Raft term, because a
// crash during the cluster's bootstrap can leave a term without any entry.
func (f *files) isEmpty() (bool, error) {
	last, err := f.log.LastIndex()
	if err != nil {
		return false, fmt.Errorf("read raft log: %w", err)
	}
	index, _ := f.core.Load().AppliedIndex()
	return last == 0 && index == 0, nil
}
