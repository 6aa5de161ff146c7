package consensus

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"uuid"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// A restore builds a data directory from a backup in the following steps. The file RESTORING exists until the last
// step, and keeps a node from starting in the directory:
//
//	1  RESTORING              the directory was empty before
//	2  data-000001/           state and journal, extracted and checked
//	3  node.json              a new server id
//	4  state: a new epoch …   see core.Lineage; the journal cut to the state
//	5  origin.json, raft/     an empty raft log that follows the state's entry
//	6  CURRENT
//	7  RESTORING removed
//
// After a crash before step 7, the directory must be emptied. After step 7, a node can start in it.
const restoringFile = "RESTORING"

// ErrHalfRestored means that a restore into the directory did not finish.
var ErrHalfRestored = errors.New("a restore into this directory did not finish: empty it and restore again")

// ErrNotEmpty means that the target directory of a restore is not empty.
var ErrNotEmpty = errors.New("directory is not empty")

// refuseHalfRestored returns ErrHalfRestored if a restore into dir did not finish.
func refuseHalfRestored(dir string) error {
	_, err := os.Lstat(filepath.Join(dir, restoringFile))
	switch {
	case err == nil:
		return fmt.Errorf("%s: %w", dir, ErrHalfRestored)
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	return fmt.Errorf("look for an unfinished restore: %w", err)
}

// RestoreConfig configures Restore. Dir, Name, RaftAddress and Fill are required.
type RestoreConfig struct {
	Dir         string // the data directory, which must be empty or not exist
	Name        string // node name
	RaftAddress string // host:port where others will dial the node's raft port
	// Paused suspends the cluster's background work, such as deliveries and schedules, until Node.Resume.
	Paused bool
	// NewSite gives the restored cluster a new cluster id, so that linked clusters treat it as a different cluster.
	NewSite bool
	// HoldFeatureLevel raises the feature level only to feature.Floor, instead of this binary's level.
	HoldFeatureLevel bool
	// Inspect is a callback that checks the restored state. If it returns an *event.Error with the code check_failed,
	// the restore is undone, and the directory can be used for another restore.
	Inspect func(*core.View) error
	// Machines holds the state machines that must be told of the restore; see core.StateMachine.Restored.
	Machines *core.Mux
	// Fill writes the backup's state file (state.db) and journal folder (journal/) into the given directory. If it
	// returns an error with the code check_failed, the restore is undone.
	Fill func(ctx context.Context, seam fault.Seam, dir string) error

	Seam   fault.Seam   // lets tests inject disk faults
	Logger *slog.Logger // by default, logs are discarded
}

// Restored describes the cluster that Restore has created.
type Restored struct {
	ServerID    string
	Epoch       event.Epoch // the restored cluster's new epoch
	Before      event.Epoch // the epoch of the cluster that was backed up
	Index       uint64
	First, Last event.Position
	Sessions    int    // number of client sessions that the restore ended
	Producers   int    // number of named producers (permanent sessions) that the restore kept
	Level       uint32 // the restored cluster's feature level
}

// Restore creates the data directory of a one-node cluster from a backup. The cluster gets the backup's journal and
// state, and a new epoch.
func Restore(ctx context.Context, cfg RestoreConfig) (Restored, error) {
	if err := event.CheckName("node name", cfg.Name); err != nil {
		return Restored{}, err
	}
	if cfg.RaftAddress == "" {
		return Restored{}, errors.New("restore: a raft address is required")
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return Restored{}, fmt.Errorf("create data directory: %w", err)
	}
	if err := requireEmptyDir(cfg.Dir); err != nil {
		return Restored{}, err
	}
	lock, err := store.LockDir(cfg.Dir)
	if err != nil {
		return Restored{}, err
	}
	restored, err := cfg.restore(ctx)
	return restored, errors.Join(err, lock.Unlock())
}

// requireEmptyDir returns ErrNotEmpty if a directory is not empty. It ignores the lock file, a half-written RESTORING
// file, the file system's lost+found, and the node's secrets.
func requireEmptyDir(dir string) error {
	if err := refuseHalfRestored(dir); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("read data directory: %w", err)
	}
	for _, e := range entries {
		if !slices.Contains([]string{store.LockName, store.TempPath(restoringFile), "lost+found", secrets.Folder}, e.Name()) {
			return fmt.Errorf("restore into %s: %w: it has %s", dir, ErrNotEmpty, e.Name())
		}
	}
	return nil
}

func (cfg *RestoreConfig) restore(ctx context.Context) (Restored, error) {
	if err := requireEmptyDir(cfg.Dir); err != nil { // check again, now that the directory is locked
		return Restored{}, err
	}
	marker := filepath.Join(cfg.Dir, restoringFile)
	if err := store.WriteFileAtomic(cfg.Seam, marker, []byte("see edri restore\n")); err != nil {
		return Restored{}, fmt.Errorf("begin restore: %w", err)
	}
	gens := datadir.Directory{Dir: cfg.Dir, Seam: cfg.Seam}
	generation := gens.Path(1)
	if err := cfg.Seam.Do(fault.OpCreate, generation, func() error { return os.Mkdir(generation, 0o700) }); err != nil {
		return Restored{}, fmt.Errorf("create generation: %w", err)
	}
	err := cfg.Fill(ctx, cfg.Seam, generation)
	if event.CodeOf(err) == event.CodeCheckFailed {
		return Restored{}, errors.Join(err, cfg.undo(generation, marker))
	}
	if err != nil {
		return Restored{}, fmt.Errorf("fill data directory: %w", err)
	}
	id, err := datadir.LoadIdentity(cfg.Seam, cfg.Dir, cfg.Name)
	if err != nil {
		return Restored{}, err
	}
	restored, term, err := cfg.begin(generation, id.ServerID())
	if event.CodeOf(err) == event.CodeCheckFailed {
		return Restored{}, errors.Join(err, cfg.undo(generation, marker))
	}
	if err != nil {
		return Restored{}, fmt.Errorf("begin a new lineage: %w", err)
	}
	if err := cfg.writeLog(generation, restored.Index, term); err != nil {
		return Restored{}, err
	}
	if err := gens.SwitchTo(generation); err != nil {
		return Restored{}, err
	}
	if err := ctx.Err(); err != nil {
		return Restored{}, err
	}
	return restored, store.Remove(cfg.Seam, marker)
}

// undo removes the files of an unfinished restore. It removes the RESTORING marker last.
func (cfg *RestoreConfig) undo(generation, marker string) error {
	if err := cfg.Seam.Do(fault.OpRemove, generation, func() error { return os.RemoveAll(generation) }); err != nil {
		return fmt.Errorf("remove generation: %w", err)
	}
	if err := store.Remove(cfg.Seam, filepath.Join(cfg.Dir, datadir.IdentityFile)); err != nil {
		return err
	}
	return store.Remove(cfg.Seam, marker)
}

// begin opens the restored state and gives it a new epoch and membership. Opening also cuts off the journal's events
// that are newer than the state.
func (cfg *RestoreConfig) begin(generation string, id raft.ServerID) (r Restored, term uint64, err error) {
	state, err := core.Open(generation, core.Config{Machines: cfg.Machines, Seam: cfg.Seam, Logger: cfg.Logger})
	if err != nil {
		return r, 0, err
	}
	defer func() { err = errors.Join(err, state.Close()) }()
	epoch := uuid.NewV7()
	before := state.Meta()
	r = Restored{
		ServerID: string(id), Epoch: event.Epoch(epoch), Before: before.Epoch, Index: before.Index,
		First: before.Mark.First, Last: before.Mark.Last,
	}
	if before.Index == 0 || before.Epoch.IsZero() {
		return r, 0, fmt.Errorf("%w: the state is empty", store.ErrCorrupt)
	}
	lineage, err := cfg.lineage(state, id)
	if err != nil {
		return r, 0, err
	}
	lineage.Epoch = r.Epoch
	if r.Sessions, r.Producers, err = state.BeginLineage(lineage); err != nil {
		return r, 0, err
	}
	r.Level = state.FeatureLevel()
	if err := state.Freeze().Run(); err != nil || cfg.Inspect == nil {
		return r, before.Term, err
	}
	view := state.View()
	defer view.Close()
	return r, before.Term, cfg.Inspect(view)
}

func (cfg *RestoreConfig) lineage(state *core.State, id raft.ServerID) (core.Lineage, error) {
	view := state.View()
	defer view.Close()
	former, err := shared.ServersIn(view)
	if err != nil {
		return core.Lineage{}, err
	}
	l := core.Lineage{
		Self: core.Member{ServerID: string(id), RaftAddress: cfg.RaftAddress}, Paused: cfg.Paused, HoldLevel: cfg.HoldFeatureLevel,
		Configuration: raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{
			Suffrage: raft.Voter, ID: id, Address: raft.ServerAddress(id), // the transport maps this id to host:port
		}}}),
	}
	if cfg.NewSite {
		l.Site = event.Epoch(uuid.New())
	}
	for _, s := range former {
		l.Former = append(l.Former, string(s))
	}
	return l, nil
}

// writeLog creates an empty Raft log for the restored state. It sets the current term to the term of the state's last
// entry, so that no later entry has a lower term.
func (cfg *RestoreConfig) writeLog(generation string, index, term uint64) error {
	if err := datadir.WriteOrigin(cfg.Seam, generation, datadir.Origin{Index: index, Term: term}); err != nil {
		return err
	}
	log, err := raftlog.Open(filepath.Join(cfg.Dir, datadir.RaftDir), raftlog.Config{Seam: cfg.Seam, Logger: cfg.Logger})
	if err != nil {
		return fmt.Errorf("make raft log: %w", err)
	}
	err = log.Stable().SetUint64([]byte("CurrentTerm"), term)
	if err := errors.Join(err, log.Close()); err != nil {
		return fmt.Errorf("make raft log: %w", err)
	}
	return nil
}
