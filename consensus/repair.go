package consensus

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/disk"
	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/reads"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// repair is the part of a node that looks for corruption, replaces a damaged state with another node's copy, and writes
// backups.
type repair struct {
	env           shared.Env
	level         uint32 // highest feature level that this binary supports
	scrubRate     int64
	scrubInterval time.Duration
	members       peerFinder

	resyncing      func() bool // reports whether the state is damaged and not replaced yet
	flush          func() error
	await          func(ctx context.Context, linearizable bool, min event.Position) error
	room           func(self raft.ServerID) disk.Space
	receiveState   func(from raft.ServerID, address string, sources []raft.Server) (*files.Installed, error)
	replaceDamaged func(received *files.Installed, from string) error

	scrub     scrub
	backingUp atomic.Bool // a backup is being made
}

func newRepair(s shared.Env, cfg Config, storage *files.Files, reader *reads.Reads, members peerFinder, space *disk.Disk) *repair {
	return &repair{
		env: s, members: members,
		level: cfg.FeatureLevel, scrubRate: cfg.ScrubRate, scrubInterval: cfg.ScrubInterval,
		resyncing:      storage.Resyncing,
		flush:          storage.Flush,
		await:          reader.Await,
		room:           space.Measure,
		receiveState:   storage.ReceiveState,
		replaceDamaged: storage.ReplaceDamaged,
	}
}

// peerFinder finds the nodes that can supply a replacement for a damaged state. The type members implements it.
type peerFinder interface {
	hasPeers() bool
	seeds() []string
	introduceAt(address string) (Introduction, error)
	PeerAddress(id raft.ServerID) string
}

// markDamaged is called before the node stops because of corruption. It writes a marker file into the state's
// directory, so that the next start need not find the damage again. The returned error wraps ErrRestart if that start
// can repair the damage.
func (rp *repair) markDamaged(err error) error {
	// A damaged Raft log needs no marker file, because every start checks the log; see salvageLog.
	inLog := errors.Is(err, raftlog.ErrCorrupt)
	switch {
	case rp.resyncing() || !inLog && !rp.members.hasPeers():
		return err // a restart cannot repair the damage
	case errors.Is(err, ErrDiverged):
		return err // the disk is intact, but the state differs from other nodes; an operator must investigate
	}
	if !inLog {
		generation := filepath.Dir(rp.env.Core.Load().Store().Path())
		if marked := rp.env.Data.Mark(generation, err); marked != nil {
			return errors.Join(err, fmt.Errorf("mark damage: %w", marked))
		}
	}
	return fmt.Errorf("%w: %w", ErrRestart, err)
}

// Damaged stops the node because a reader found corrupt data.
func (rp *repair) Damaged(err error) { rp.env.Fail(err) }

const resyncInterval = time.Second

// fetchState replaces the damaged state with another node's state. It retries until a node provides one.
func (rp *repair) fetchState() error {
	told := ""
	for {
		var failures []error
		for _, address := range rp.members.seeds() {
			err := rp.fetchStateFrom(address)
			if err == nil {
				return nil
			}
			if rp.env.HasFailed() || rp.env.Lifetime.Err() != nil || errors.Is(err, ErrRemoved) || errors.Is(err, core.ErrUndecodable) {
				return err
			}
			failures = append(failures, fmt.Errorf("%s: %w", address, err))
		}
		if len(failures) == 0 {
			failures = append(failures, errors.New("no other node is known"))
		}
		why := fmt.Sprintf("state or journal was damaged, and no other node gives its own: %v", errors.Join(failures...))
		rp.env.SetWaiting(why)
		if why != told {
			rp.env.Logger.Warn("waiting for a state", "reason", why)
			told = why
		}
		if !rp.env.Pause(resyncInterval) {
			return rp.env.Lifetime.Err()
		}
	}
}

func (rp *repair) fetchStateFrom(address string) error {
	in, err := rp.members.introduceAt(address)
	switch {
	case err != nil:
		return err
	case in.ServerID == string(rp.env.ServerID):
		return files.ErrNoImage // the list of addresses may include this node's own address
	case in.Removed:
		return fmt.Errorf("%w: %s reports the removal of %s", ErrRemoved, in.ServerID, rp.env.ServerID)
	case in.Feature > rp.level:
		return core.TooOld(in.Feature, rp.level)
	case !in.knows(rp.env.ServerID):
		return fmt.Errorf("%s does not know this node as a member", in.ServerID)
	}
	rp.env.SetWaiting("state or journal was damaged; they are fetched from " + in.ServerID)
	received, err := rp.receiveState(raft.ServerID(in.ServerID), address, rp.sourcesAmong(in))
	if err != nil {
		if files.IsLocalDiskFailure(err) {
			rp.env.Fail(err)
		}
		return err
	}
	return rp.replaceDamaged(received, in.ServerID)
}

// sourcesAmong returns the nodes to ask for segments: first the node that sends its state, then the other members that
// it knows.
func (rp *repair) sourcesAmong(from Introduction) []raft.Server {
	source := func(id raft.ServerID) raft.Server {
		return raft.Server{ID: id, Address: raft.ServerAddress(rp.members.PeerAddress(id))}
	}
	servers := []raft.Server{source(raft.ServerID(from.ServerID))}
	for _, m := range from.Members {
		if id := raft.ServerID(m.ServerID); id != rp.env.ServerID && id != servers[0].ID {
			servers = append(servers, source(id))
		}
	}
	return servers
}
