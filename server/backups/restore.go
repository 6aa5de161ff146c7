package backups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/machines"
)

// ErrNotEmpty says that the target directory of a restore is not empty.
var ErrNotEmpty = consensus.ErrNotEmpty

// RestoreOptions are the arguments of Restore.
type RestoreOptions struct {
	Path          string       // of the backup
	Earlier       []string     // paths of the earlier backups that it needs, in any order
	DataDir       string       // must be empty or not exist
	NodeID        string       // the node's name in the cluster
	RaftAdvertise string       // host:port where others will dial the node
	Paused        bool         // the cluster does nothing by itself until it is resumed
	Logger        *slog.Logger // receives the log messages
	// Progress, if not nil, is called with the bytes written so far and the total. An archive
	// has the total 0.
	Progress func(written, all int64)
	Seam     fault.Seam // for tests
	// NewSite gives the cluster an id of its own, so that its work has other ids than the original's,
	// and the two can be linked. A backup with open runs is refused with check_failed.
	NewSite bool
	// HoldFeatureLevel raises the data only to the lowest feature level at which this version works, so that the
	// previous release can open it. The hold is not stored: the nodes need Config.HoldFeatureLevel to keep the level.
	HoldFeatureLevel bool
	// Archive takes the place of Path.
	Archive ArchiveOptions
	// AtTime or AtPosition ends a restore from an archive with the last whole commit at or before it.
	// Default: the archive's end. A target out of reach is refused with check_failed, and the data
	// directory is ready for another restore.
	AtTime     time.Time
	AtPosition event.Position
	// KeyFile is the path of the file with the encryption keys. It is needed if the data is encrypted.
	KeyFile string
}

// RestoreInfo is the result of a restore.
type RestoreInfo struct {
	DataDir   string         `json:"data_dir"`
	ServerID  string         `json:"server_id"`
	Backup    string         `json:"backup"` // its id
	Before    string         `json:"epoch_before"`
	Epoch     string         `json:"epoch"`
	Index     uint64         `json:"index,string"`
	First     event.Position `json:"first_position,string"`
	Last      event.Position `json:"last_position,string"`
	Sessions  int            `json:"sessions_ended"`
	Producers int            `json:"producers"`
	Paused    bool           `json:"paused"`
	NewSite   bool           `json:"new_site"`
	// FeatureLevel is the level of the restored data.
	FeatureLevel uint32 `json:"feature_level"`
	// Waiting is nil if no push and no link waits.
	Waiting *RestoreWaiting `json:"waiting,omitempty"`
	// Archive is nil after a restore from a backup.
	Archive *Replayed `json:"archive,omitempty"`
	// NewerBackup is the newest file in RestoreOptions.Earlier, if that file is newer than the restored backup.
	NewerBackup string `json:"newer_backup,omitempty"`
}

// Restore makes the data directory of one node from a backup or an archive. The node forms a new
// cluster with a new epoch, which other nodes can join. Restore needs no running server. No node can
// start on the directory until Restore has succeeded.
func Restore(ctx context.Context, o RestoreOptions) (_ RestoreInfo, err error) {
	if err := checkRestore(&o); err != nil {
		return RestoreInfo{}, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	keys, err := encryption.ReadKeys(o.KeyFile)
	if err != nil {
		return RestoreInfo{}, err
	}
	if o.Archive.Place != "" {
		return o.fromArchive(ctx, keys)
	}
	chain, err := backup.OpenChainWithKeys(o.Path, o.Earlier, keys)
	if err != nil {
		return RestoreInfo{}, err
	}
	defer func() { err = errors.Join(err, chain.Close()) }()
	info, err := o.restore(ctx, func(ctx context.Context, seam fault.Seam, dir string) error {
		return chain.Extract(ctx, seam, dir, o.counter(chain.Size()))
	})
	if err != nil {
		return RestoreInfo{}, err
	}
	info.Backup = chain.ID
	info.NewerBackup = chain.Newer()
	return info, nil
}

// counter returns a function that adds up bytes for Progress.
func (o *RestoreOptions) counter(all int64) func(bytes int) {
	var written int64
	return func(bytes int) {
		written += int64(bytes)
		if o.Progress != nil {
			o.Progress(written, all)
		}
	}
}

// offlineMachines returns state machines that only apply. They check no commit, so they need no limits.
func offlineMachines() (*core.Mux, error) {
	mux, err := core.NewMux(machines.New(event.Limits{}, slog.New(slog.DiscardHandler)).List()...)
	if err != nil {
		return nil, fmt.Errorf("set up state machines: %w", err)
	}
	return mux, nil
}

// restore makes a new cluster of the state and the journal that fill writes.
func (o *RestoreOptions) restore(ctx context.Context, fill func(context.Context, fault.Seam, string) error) (RestoreInfo, error) {
	mux, err := offlineMachines()
	if err != nil {
		return RestoreInfo{}, err
	}
	var waiting *RestoreWaiting
	r, err := consensus.Restore(ctx, consensus.RestoreConfig{
		Dir: o.DataDir, Name: o.NodeID, RaftAddress: o.RaftAdvertise, Paused: o.Paused, Machines: mux, Seam: o.Seam, Logger: o.Logger,
		NewSite: o.NewSite, HoldFeatureLevel: o.HoldFeatureLevel,
		Inspect: func(v *core.View) (err error) {
			waiting, err = waitingAfterRestore(v)
			if err == nil && o.NewSite {
				return refuseOpenRuns(v)
			}
			return err
		},
		Fill: fill,
	})
	if err != nil {
		return RestoreInfo{}, err
	}
	return RestoreInfo{
		DataDir: o.DataDir, ServerID: r.ServerID, Before: r.Before.String(), Epoch: r.Epoch.String(),
		Index: r.Index, First: r.First, Last: r.Last, Sessions: r.Sessions, Producers: r.Producers, Paused: o.Paused,
		NewSite: o.NewSite, FeatureLevel: r.Level, Waiting: waiting,
	}, nil
}

func checkRestore(o *RestoreOptions) error {
	hasTime, hasPosition := !o.AtTime.IsZero(), o.AtPosition != 0
	switch {
	case (o.Path == "") == (o.Archive.Place == ""):
		return errors.New("name either a backup file or an archive")
	case o.Path != "" && (hasTime || hasPosition || o.Archive != ArchiveOptions{}):
		return errors.New("a time, a position, an epoch and a secret need an archive; a backup file holds one moment")
	case hasTime && hasPosition:
		return errors.New("name a time or a position, not both")
	case o.DataDir == "":
		return errors.New("a data directory is needed")
	}
	if err := event.CheckName("node id", o.NodeID); err != nil {
		return err
	}
	if err := config.CheckDialAddress(o.RaftAdvertise); err != nil {
		return fmt.Errorf("raft address %q: %w", o.RaftAdvertise, err)
	}
	return nil
}
