package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/internal/node/machines"
)

// ErrNotEmpty says that the target directory of a restore is not empty.
var ErrNotEmpty = consensus.ErrNotEmpty

// RestoreOptions are the arguments of Restore.
type RestoreOptions struct {
	Path          string   // of the backup
	Earlier       []string // paths of the earlier backups that it needs, in any order
	DataDir       string   // must be empty or not exist
	NodeID        string
	RaftAdvertise string // host:port where others will dial the node
	Paused        bool   // the cluster does nothing by itself until it is resumed
	Logger        *slog.Logger
	// Progress, if not nil, is called with the bytes written so far and the total.
	Progress func(written, all int64)
	Seam     fault.Seam // for tests
	// NewSite gives the cluster an id of its own, so that its work has other ids than the original's,
	// and the two can be linked. A backup with open runs is refused with check_failed.
	NewSite bool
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
	// Waiting is nil if no push and no link waits.
	Waiting *RestoreWaiting `json:"waiting,omitempty"`
}

// Restore makes the data directory of one node from a backup. The node forms a new cluster with a
// new epoch, which other nodes can join. Restore needs no running server. No node can start on the
// directory until Restore has succeeded.
func Restore(ctx context.Context, o RestoreOptions) (_ RestoreInfo, err error) {
	if err := checkRestore(&o); err != nil {
		return RestoreInfo{}, errors.Join(ErrConfig, err)
	}
	chain, err := backup.OpenChain(o.Path, o.Earlier)
	if err != nil {
		return RestoreInfo{}, err
	}
	defer func() { err = errors.Join(err, chain.Close()) }()
	mux, err := core.NewMux(machines.New(event.Limits{}, slog.New(slog.DiscardHandler)).List()...)
	if err != nil {
		return RestoreInfo{}, fmt.Errorf("set up state machines: %w", err)
	}
	written, all := int64(0), chain.Size()
	var waiting *RestoreWaiting
	r, err := consensus.Restore(ctx, consensus.RestoreConfig{
		Dir: o.DataDir, Name: o.NodeID, RaftAddress: o.RaftAdvertise, Paused: o.Paused, Machines: mux, Seam: o.Seam, Logger: o.Logger,
		NewSite: o.NewSite,
		Inspect: func(v *core.View) (err error) {
			waiting, err = waitingAfterRestore(v)
			if err == nil && o.NewSite {
				return refuseOpenRuns(v)
			}
			return err
		},
		Fill: func(ctx context.Context, seam fault.Seam, dir string) error {
			return chain.Extract(ctx, seam, dir, func(n int) {
				written += int64(n)
				if o.Progress != nil {
					o.Progress(written, all)
				}
			})
		},
	})
	if err != nil {
		return RestoreInfo{}, err
	}
	return RestoreInfo{
		DataDir: o.DataDir, ServerID: r.ServerID, Backup: chain.ID, Before: r.Before.String(), Epoch: r.Epoch.String(),
		Index: r.Index, First: r.First, Last: r.Last, Sessions: r.Sessions, Producers: r.Producers, Paused: o.Paused,
		NewSite: o.NewSite, Waiting: waiting,
	}, nil
}

func checkRestore(o *RestoreOptions) error {
	if o.DataDir == "" {
		return errors.New("a data directory is needed")
	}
	if err := event.CheckName("node id", o.NodeID); err != nil {
		return err
	}
	if err := checkDialAddress(o.RaftAdvertise); err != nil {
		return fmt.Errorf("raft address %q: %w", o.RaftAdvertise, err)
	}
	return nil
}
