package consensus

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"
	"uuid"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/disk"
	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/health"
	"github.com/edri-io/edri/consensus/internal/leader"
	"github.com/edri-io/edri/consensus/internal/packing"
	"github.com/edri-io/edri/consensus/internal/reads"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/internal/succession"
	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// Node is one member of the cluster. It holds the deterministic core.State and the Raft instance that feeds it, and
// serves reads and writes.
type Node struct {
	env      shared.Env
	cfg      Config
	lock     *store.DirLock
	peers    *links
	listener net.Listener // the Raft port, which peers takes over

	// These are the components (parts) of a node. The package doc says which part may use which.
	inner
	*writes
	*members
	*repair
	*archiving
	packing *packing.Packing
	leader  *leader.Leader

	started chan struct{} // closed when Raft has started, or startup has been abandoned
	closed  sync.Once
}

// Open opens the data directory and starts to look for the cluster. It does not wait for the cluster; see Ready.
func Open(cfg Config) (*Node, error) {
	cfg, err := cfg.normalise()
	if err != nil {
		return nil, err
	}
	n := newNode(cfg)
	n.env.SetWaiting("the data directory is being opened")
	if err := n.open(); err != nil {
		n.env.End()
		return nil, errors.Join(err, n.release())
	}
	n.env.Tasks.Add(8)
	go n.health.Run()
	go n.files.FlushLoop()
	go n.files.CompactLoop()
	go n.maintain()
	go n.repair.scrubLoop()
	go n.packing.Run()
	go n.archiving.run()
	go n.start()
	return n, nil
}

// newNode creates the components (parts) of a node in dependency order. Each constructor takes the other parts that it
// uses.
func newNode(cfg Config) *Node {
	env, peers := cfg.env(), &links{}
	n := &Node{env: env, cfg: cfg, peers: peers, started: make(chan struct{})}
	n.succession = succession.New(env, peers, cfg.HeartbeatTimeout, cfg.ElectionTimeout)
	n.writes = newWrites(env, cfg, peers)
	n.files = files.New(env, cfg.filesConfig(), peers, n.writes.waiters, n.succession.Replaceable)
	n.reads = reads.New(env, peers, cfg.Seeds != nil, n.files.Resyncing, n.succession.UntilLost)
	n.writes.catchUp = func(ctx context.Context) error { return n.reads.Await(ctx, true, 0) }
	n.writes.whenApplied = n.reads.WhenApplied
	n.members = newMembers(env, cfg, peers, n.files, n.writes, n.succession)

	space := disk.New(cfg.DiskSpace, cfg.DiskReserve, env.Alarms)
	support := health.Support{Level: cfg.FeatureLevel, Holds: cfg.HoldFeatureLevel}
	n.health = health.New(env, peers, support, space, n.files, n.reads.Tailed,
		health.Writes{SubmitInternal: n.writes.submitInternal, RefuseStoring: n.writes.refuseStoring}, n.succession)
	n.succession.StoppedAt = n.health.Reports.StoppedAt
	n.members.losesSpace = n.health.LosesSpace
	n.writes.levels = n.health

	n.repair = newRepair(env, cfg, n.files, n.reads, n.members, space)
	env.MarkDamaged = n.repair.markDamaged
	n.packing = packing.New(env, space.Measure, n.files,
		packing.Writes{Propose: n.writes.Propose, Execute: n.writes.execute}, cfg.Archive.Store != nil)
	n.packing.AllFollow = n.health.AllFollow
	n.archiving = newArchiving(env, cfg, peers, n.files, n.writes, n.health, n.repair)
	n.leader = leader.New(env, cfg.SessionTTL, cfg.firstSettings(),
		leader.Writes{ProposeIn: n.writes.proposeIn, Stamp: n.writes.stamp, SubmitInternal: n.writes.submitInternal}, n.health)
	for _, run := range cfg.Leading {
		n.leader.Loops = append(n.leader.Loops, func(ctx context.Context) error { return run(ctx, n) })
	}
	return n
}

// open makes every check that can refuse the start before it cuts or deletes any data; see internal/files/open.go.
func (n *Node) open() error {
	if err := os.MkdirAll(n.cfg.Dir, 0o700); err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	lock, err := store.LockDir(n.cfg.Dir)
	if err != nil {
		return err
	}
	n.lock = lock
	if err := refuseHalfRestored(n.cfg.Dir); err != nil {
		return err
	}
	id, err := datadir.LoadIdentity(n.cfg.Seam, n.cfg.Dir, n.cfg.Name)
	if err != nil {
		return err
	}
	n.env.ServerID = id.ServerID()
	if err := errors.Join(n.members.open(), n.health.Open()); err != nil {
		return err
	}
	// Prepare an epoch. The cluster uses it if this node becomes its first leader.
	n.leader.Epoch = event.Epoch(uuid.NewV7())
	if n.cfg.Network == nil {
		if n.listener, err = transport.Listen(n.cfg.RaftListen); err != nil {
			return err
		}
	}
	confirm := func(servers []raft.ServerID) error { return n.confirmIdentity(id, servers) }
	if err := n.files.Open(n.members.hasPeers(), confirm); err != nil {
		return err
	}
	n.peers.Network, err = n.connect()
	return err
}

// Close hands the leadership over, flushes the state and releases all resources. It is safe to call twice. ctx limits
// the time for the handover.
func (n *Node) Close(ctx context.Context) error {
	var err error
	n.closed.Do(func() { err = n.close(ctx) })
	return err
}

func (n *Node) close(ctx context.Context) error {
	n.HandOver(ctx)
	unarchived := n.archiving.finish(ctx)
	n.env.Stop()
	awaitAnnouncement := n.health.AnnounceStop()
	n.halt()
	var err error
	if !n.env.HasFailed() {
		err = n.files.Flush()
	}
	awaitAnnouncement()
	return errors.Join(unarchived, err, n.release())
}

// HandOver transfers the leadership to another node, if this node is the leader. First it uploads the last writes to
// the archive, since the other nodes may be stopping too.
func (n *Node) HandOver(ctx context.Context) {
	n.archiving.drain(ctx)
	n.succession.HandOver(ctx)
}

// shutdownPatience is how long a stopping node waits for answers before it closes its connections.
const shutdownPatience = 500 * time.Millisecond

// halt stops Raft and all of the node's goroutines, without flushing the state to the disk. Entries that were applied
// and not flushed are applied again from the log at the next start.
func (n *Node) halt() {
	n.env.Stop()
	<-n.started
	n.files.News.End()
	if r := n.env.Raft.Load(); r != nil {
		n.shutDown(r)
	}
	close(n.env.RaftStopped)
	if n.writes.proposer != nil {
		n.writes.proposer.Close()
	}
	n.writes.waiters.close()
	n.env.Tasks.Wait()
}

// shutDown stops Raft, which waits for its pending calls. Two nodes that stop together would wait for each other's
// answers, so the connections are closed after shutdownPatience.
func (n *Node) shutDown(r *raft.Raft) {
	done := make(chan error, 1)
	go func() { done <- r.Shutdown().Error() }()
	var err error
	select {
	case err = <-done:
	case <-time.After(shutdownPatience):
		err = errors.Join(n.peers.Close(), <-done)
	}
	if err != nil {
		n.env.Logger.Warn("raft did not shut down", "error", err)
	}
}

// release closes the network and the files, and unlocks the data directory. This reverses the order of Node.open.
func (n *Node) release() error {
	var errs []error
	if n.peers.Network != nil {
		errs = append(errs, n.peers.Close())
	} else if n.listener != nil {
		errs = append(errs, n.listener.Close())
	}
	errs = append(errs, n.files.Close())
	if n.lock != nil {
		errs = append(errs, n.lock.Unlock())
	}
	return errors.Join(errs...)
}

// ServerID returns the node's id in Raft's configuration.
func (n *Node) ServerID() string { return string(n.env.ServerID) }

// Epoch returns the id of the cluster's history. It is zero until the cluster has had a leader.
func (n *Node) Epoch() event.Epoch { return n.env.Core.Load().Epoch() }
