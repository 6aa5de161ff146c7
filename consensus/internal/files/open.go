package files

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// A start looks before it acts. A refusal often means that one file is wrong, and then the node must start once the
// right file is back. So it first checks everything, and only then cuts, deletes or marks anything:
//
//	look   CURRENT, the state, the journal, origin.json, the Raft log, whether they fit together, the node's id
//	act    delete other generations, repair the Raft log, cut the journal to the state, mark a damaged state
//
// Node.open makes its own checks before all of these.

// stateDamage is corruption of the state or the journal. A node with peers repairs it with another node's copy.
type stateDamage struct {
	error
	generation string // empty if it is not known which one is in use
}

func (d stateDamage) Unwrap() error { return d.error }

// stateError wraps an error from opening the state or the journal of a generation.
func stateError(generation string, err error) error {
	if errors.Is(err, store.ErrCorrupt) {
		err = stateDamage{err, generation}
	}
	return fmt.Errorf("open state: %w", err)
}

// Open opens the state, the journal and the Raft log. If the state or the journal is damaged and other nodes can supply
// a copy, it opens an empty placeholder state instead. It calls confirm as the last check, with the ids of the servers
// that the state knows.
func (f *Files) Open(hasPeers bool, confirm func([]raft.ServerID) error) error {
	f.Staged = snapshot.NewStaging(f.Data.StagedSegments(), f.Data.Seam)
	err := f.openIntact(hasPeers, confirm)
	if damage, ok := errors.AsType[stateDamage](err); ok && hasPeers {
		err = f.openPlaceholder(damage, confirm)
	}
	if err != nil {
		return err
	}
	index, term := f.Core.Load().AppliedIndex()
	f.Progress = shared.NewProgress(index, term)
	f.compacted.Store(index)
	return nil
}

func (f *Files) openIntact(hasPeers bool, confirm func([]raft.ServerID) error) error {
	generation, err := f.findGeneration()
	if err != nil {
		return err
	}
	state, err := core.Prepare(generation, f.Config.Core)
	if err != nil {
		return stateError(generation, err)
	}
	need, err := f.look(generation, state, hasPeers, confirm)
	if err == nil {
		err = f.act(generation, state, need)
	}
	if err != nil {
		return errors.Join(err, state.Close())
	}
	f.Core.Store(state)
	return nil
}

// findGeneration returns the directory of the state and the journal. If there is no state file, the other files must do
// without one, since the caller is about to create an empty state.
func (f *Files) findGeneration() (string, error) {
	generation, err := f.Data.Current()
	if err != nil {
		return "", stateError(generation, err)
	}
	if generation != "" {
		if datadir.Exists(filepath.Join(generation, core.StateFile)) || datadir.Exists(filepath.Join(generation, core.JournalDir)) {
			return generation, nil
		}
		if _, err := datadir.CheckOrigin(generation, 0, 0); err != nil {
			return "", stateError(generation, err)
		}
	}
	if err := f.checkLog(logNeed{}); err != nil || generation != "" {
		return generation, err
	}
	return f.Data.Begin()
}

// look checks a prepared state against the other files, and returns what it needs of the Raft log.
func (f *Files) look(generation string, state *core.State, hasPeers bool, confirm func([]raft.ServerID) error) (need logNeed, err error) {
	meta := state.Meta()
	need = logNeed{applied: meta.Index, replays: state.JournalAhead() && !hasPeers}
	if need.origin, err = datadir.CheckOrigin(generation, meta.Index, meta.Term); err != nil {
		return need, stateError(generation, err)
	}
	if err := state.Announce(); err != nil {
		return need, stateError(generation, err)
	}
	if err := f.checkLog(need); err != nil {
		return need, err
	}
	v := state.View()
	defer v.Close()
	servers, err := shared.ServersIn(v)
	if err != nil {
		return need, stateError(generation, err)
	}
	return need, confirm(servers)
}

// act brings the files into line after a crash. Leftovers go first, because they may have filled the disk.
func (f *Files) act(generation string, state *core.State, need logNeed) error {
	if err := f.Data.Clean(generation); err != nil {
		return err
	}
	l, err := f.openLog(need)
	if err != nil {
		return err
	}
	if err := state.Recover(); err != nil {
		return errors.Join(stateError(generation, err), l.Close())
	}
	f.Log = l
	return f.reconcileLog(need)
}

// openPlaceholder marks a damaged state, opens an empty one in its place, and records that the real state must be
// fetched from another node.
func (f *Files) openPlaceholder(damage stateDamage, confirm func([]raft.ServerID) error) (err error) {
	if full := f.Data.CheckQuarantineRoom(); full != nil {
		return fmt.Errorf("open state: %w: %w", full, damage)
	}
	first, err := f.intactLogStart()
	if err != nil {
		return err
	}
	floor, err := f.resyncFloor(first, damage)
	if err != nil {
		return err
	}
	if err := confirm(nil); err != nil {
		return err
	}
	f.resync.Store(&resyncState{damage: damage, floor: floor})
	if f.Log, err = f.openLog(logNeed{}); err != nil {
		return err
	}
	if err := f.markDamagedAtOpen(damage.generation, damage); err != nil {
		return errors.Join(fmt.Errorf("open state: %w", damage), err)
	}
	f.Logger.Error("state or journal is damaged, and is fetched from another node", "error", damage.error)
	standIn, err := f.Data.StandIn()
	if err != nil {
		return err
	}
	state, err := core.Open(standIn, f.Config.Core)
	if err == nil {
		f.Core.Store(state)
	}
	return err
}
