package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/store"
)

// newLogDir is the directory in which the node builds a new Raft log from the intact entries of a damaged log.
const newLogDir = "raft-new"

// A node can repair its Raft log if the state on disk already includes all damaged entries. The node copies the later,
// intact entries to a new log, which replaces the damaged log. A crash during the replacement is handled as follows:
//
//	crash                                     at open
//	before raft-new is complete               raft is there: raft-new is removed
//	raft in quarantine, raft-new in place     raft-new becomes raft
//
// So raft-new is used only if it is complete.

// logDir returns the directory that has the Raft log, also before finishLogSwap.
func (f *Files) logDir() string {
	current, next := filepath.Join(f.Data.Dir, datadir.RaftDir), filepath.Join(f.Data.Dir, newLogDir)
	if !datadir.Exists(current) && datadir.Exists(next) {
		return next
	}
	return current
}

// finishLogSwap completes or rolls back the replacement of a damaged Raft log, if a crash interrupted it.
func (f *Files) finishLogSwap() error {
	current, next := filepath.Join(f.Data.Dir, datadir.RaftDir), filepath.Join(f.Data.Dir, newLogDir)
	if _, err := os.Stat(next); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	_, err := os.Stat(current)
	switch {
	case err == nil:
		if err := os.RemoveAll(next); err != nil {
			return fmt.Errorf("remove unfinished raft log: %w", err)
		}
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return store.Rename(f.Data.Seam, next, current)
	}
	return fmt.Errorf("look for raft log: %w", err)
}

func bothDamaged(logDamage error) error {
	return fmt.Errorf("%w, and so is the state: %w", logDamage, ErrReplace)
}

// checkSalvage returns why this node must not start with a damaged Raft log, or nil if salvageLog can repair it.
func (f *Files) checkSalvage(need logNeed, damage error) error {
	if f.Resyncing() {
		return bothDamaged(damage)
	}
	if err := f.Data.CheckQuarantineRoom(); err != nil {
		return fmt.Errorf("%w: %w", err, damage)
	}
	first, last, err := raftlog.Salvageable(f.logDir(), need.applied)
	if err != nil {
		return fmt.Errorf("%w; the state holds the entries up to %d: %w: %w", damage, need.applied, err, ErrReplace)
	}
	return need.check(first, last)
}

// salvageLog replaces a damaged Raft log with a new log that holds its intact later entries. If that is not possible,
// the returned error says why this node must not start.
func (f *Files) salvageLog(need logNeed, damage error, cfg raftlog.Config) error {
	if err := f.checkSalvage(need, damage); err != nil {
		return err
	}
	current, next := filepath.Join(f.Data.Dir, datadir.RaftDir), filepath.Join(f.Data.Dir, newLogDir)
	first, last, err := raftlog.Salvage(current, next, need.applied, cfg)
	if err != nil {
		return errors.Join(damage, err)
	}
	if err := store.SyncDir(f.Data.Seam, f.Data.Dir); err != nil {
		return err
	}
	kept, err := f.Data.Quarantine(current)
	if err != nil {
		return err
	}
	if err := store.Rename(f.Data.Seam, next, current); err != nil {
		return err
	}
	f.Logger.Warn("the damaged head of the raft log was dropped, the state holds it", "damage", damage,
		"first", first, "last", last, "applied", need.applied, "quarantine", kept)
	return nil
}
