package files

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/store"
)

// logNeed is what a state needs of the Raft log.
type logNeed struct {
	applied uint64         // the last entry that the state has applied
	origin  datadir.Origin // of the state
	replays bool           // the journal has later events, which only this log can bring back once they are cut
}

// check returns an error unless a log with the given first and last entry belongs to the state:
//
//	log   first ───────────────────────── last
//	state            applied ▲
//
// Entries are written before they are committed and applied. So the log ends at or after the applied index, and begins
// at most one entry after it. The exception is a state that came from another node: the log may end before that state
// until the leader sends more entries.
func (n logNeed) check(first, last uint64) error {
	const advice = "if you have replaced a file of the data directory, put the right one back"
	switch {
	case n.applied > max(last, n.origin.Index):
		return fmt.Errorf("%w: the state has applied entry %d, the raft log ends at %d: %w", store.ErrCorrupt, n.applied, last, ErrReplace)
	case last > 0 && first > n.applied+1:
		return fmt.Errorf("%w: the state has applied entry %d, the raft log begins at %d; %s", store.ErrCorrupt, n.applied, first, advice)
	case n.replays && last <= n.applied:
		return fmt.Errorf("%w: the journal has events after entry %d, where both the state and the raft log end; %s", store.ErrCorrupt, n.applied, advice)
	}
	return nil
}

// checkLog returns an error if the Raft log does not belong to the state, or is damaged beyond repair. It changes nothing.
func (f *Files) checkLog(need logNeed) error {
	report, err := raftlog.Inspect(f.logDir())
	if err != nil {
		return fmt.Errorf("open raft log: %w", err)
	}
	if len(report.Damage) == 0 {
		return need.check(report.First, report.Last)
	}
	if err := f.checkSalvage(need, report.Damage[0]); err != nil {
		return fmt.Errorf("open raft log: %w", err)
	}
	return nil
}

// intactLogStart returns the first entry of the Raft log, or 0 if the log is empty. It is for a node whose state is
// damaged, so the log must not be damaged too. It changes nothing.
func (f *Files) intactLogStart() (uint64, error) {
	report, err := raftlog.Inspect(f.logDir())
	if err == nil && len(report.Damage) > 0 {
		err = bothDamaged(report.Damage[0])
	}
	if err != nil {
		return 0, fmt.Errorf("open raft log: %w", err)
	}
	return report.First, nil
}

// openLog opens the Raft log, and repairs it if the state has all damaged entries.
func (f *Files) openLog(need logNeed) (*raftlog.Log, error) {
	dir := filepath.Join(f.Data.Dir, datadir.RaftDir)
	cfg := raftlog.Config{
		Fatal:        f.FailWith,
		Leading:      f.replaceable,
		SegmentBytes: f.Config.LogSegmentBytes,
		Seam:         f.Data.Seam,
		Logger:       f.Logger,
	}
	if err := f.finishLogSwap(); err != nil {
		return nil, fmt.Errorf("open raft log: %w", err)
	}
	l, err := raftlog.Open(dir, cfg)
	if errors.Is(err, raftlog.ErrCorrupt) {
		if err = f.salvageLog(need, err, cfg); err == nil {
			l, err = raftlog.Open(dir, cfg)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open raft log: %w", err)
	}
	return l, nil
}

// reconcileLog empties a Raft log that does not lead to an installed state. If the log ends before that state, Raft
// would append with a gap. If it conflicts with the state, a crash has kept Raft from removing it, and the conflicting
// entries were never committed.
func (f *Files) reconcileLog(need logNeed) error {
	first, err := f.Log.FirstIndex()
	if err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	last, err := f.Log.LastIndex()
	if err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	if err := need.check(first, last); err != nil {
		return err
	}
	f.Entries.setBase(need.origin)
	conflicts, err := conflictsWith(f.Log, need.origin, first, last)
	if err != nil {
		return err
	}
	if last > 0 && last < need.applied || conflicts && need.applied == need.origin.Index {
		f.Logger.Info("emptying the raft log, which does not lead to the installed state", "first", first, "last", last, "applied", need.applied)
		if err := f.Log.DeleteRange(first, last); err != nil {
			return fmt.Errorf("empty raft log: %w", err)
		}
	}
	return nil
}

// conflictsWith reports whether the log has an entry with a different term at the installed snapshot's last index.
func conflictsWith(l *raftlog.Log, origin datadir.Origin, first, last uint64) (bool, error) {
	if origin.Index == 0 || origin.Index < first || origin.Index > last {
		return false, nil
	}
	var entry raft.Log
	if err := l.GetLog(origin.Index, &entry); err != nil {
		return false, fmt.Errorf("read raft log: %w", err)
	}
	return entry.Term != origin.Term, nil
}

// IsEmpty reports whether this node has neither Raft log entries nor a state. It ignores a stored Raft term, because a
// crash during the cluster's bootstrap can leave a term without any entry.
func (f *Files) IsEmpty() (bool, error) {
	last, err := f.Log.LastIndex()
	if err != nil {
		return false, fmt.Errorf("read raft log: %w", err)
	}
	index, _ := f.Core.Load().AppliedIndex()
	return last == 0 && index == 0, nil
}
