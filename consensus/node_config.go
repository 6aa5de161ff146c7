package consensus

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/disk"
	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/internal/format/feature"
)

// Peer is one of the initial members of a cluster.
type Peer struct {
	Name    string // node name
	Address string // host:port at which other nodes reach its raft port
}

// Config configures a Node. If a field's comment names a default, the zero value selects that default.
type Config struct {
	Name  string // node name, unique in the cluster; required
	Dir   string // data directory, created if it does not exist; required
	Peers []Peer // all initial members, including this node; required if Seeds is nil

	// Seeds returns the raft addresses of members of the cluster that this node should join. It is nil for an
	// initial member. After the node has joined, it uses the seeds only if it cannot find its peers otherwise.
	Seeds func(ctx context.Context) []string
	// Replace is the name or server id of the member that this node replaces when it joins. If it is empty, the
	// node joins as an additional member.
	Replace string

	RaftListen    string // host:port of the raft port; required
	RaftAdvertise string // the address at which other nodes reach the raft port; default RaftListen
	APIURL        string // the URL that the cluster gives to clients for this node; optional

	Limits event.Limits // default event.DefaultLimits

	// FlushInterval is the time between flushes of the state and the journal. The default is 100 ms. On a busy node,
	// changes may wait up to a second.
	FlushInterval time.Duration
	// MemoryBytes is the memory available to the node, which limits the size of a flush. The default is the memory
	// of the machine or the cgroup.
	MemoryBytes      int64
	SegmentBytes     int64         // size of a journal segment in a new cluster; default 256 MiB
	Window           uint64        // number of events in a new cluster's deduplication window; default 1,000,000
	SessionTTL       time.Duration // time after which an idle session expires; default 1 h
	SnapshotLogBytes int64         // growth of the raft log between two truncations; default 64 MiB
	LogSegmentBytes  int           // size of each raft log file; default 32 MiB
	TrailingLogBytes int64         // amount of raft log kept so that followers can catch up; default 128 MiB

	CatchupRate   int64         // bytes per second of journal files sent to nodes that catch up; default 96 MiB
	ScrubRate     int64         // bytes per second that the background corruption check reads; default 4 MiB
	ScrubInterval time.Duration // time between two complete corruption checks; default 24 h

	Archive ArchiveConfig // the location and settings of the continuous backup

	// These are Raft's timeouts. HeartbeatTimeout and ElectionTimeout default to 350 ms, so a lost leader is
	// replaced in about one second. LeaseTimeout defaults to HeartbeatTimeout.
	HeartbeatTimeout, ElectionTimeout, LeaseTimeout time.Duration

	// HoldFeatureLevel keeps the cluster's feature level from rising above feature.Floor, or above the level that the
	// cluster already has. One member with it is enough.
	HoldFeatureLevel bool

	// First holds the initial commits of a new cluster, built with core.InternalCommit. They are applied before the
	// feature level rises, so they leave no audit events.
	First [][]byte

	Machines *core.Mux // the state machines for operations that core does not handle itself; may be nil

	// Leading lists functions that run, each in its own goroutine, whenever this node becomes leader. Their context
	// is cancelled as soon as the node learns that it is no longer leader. They must then return, and the node does
	// not lead again until they have returned. If a function returns an error, the node stops.
	Leading []func(context.Context, *Node) error

	// Fatal exits the process with the given code after a fatal error. The node calls it at most once, and does no more
	// work afterwards. In production it must not return.
	Fatal func(code int, err error)

	Logger     *slog.Logger // by default, logs are discarded
	RaftLogger hclog.Logger // the Raft library's logger; by default, logs are discarded
	Seam       fault.Seam   // injects faults in tests

	// FeatureLevel and HashInterval are for tests. They set the highest feature level that the node supports, and how
	// often it records a hash of its state. See core.Config. A level below feature.Floor serves to write old data.
	FeatureLevel uint32
	HashInterval uint64

	// DiskReserve is how many bytes of the data directory's disk may not be used for events. The default is 512 MiB
	// or 5% of the disk, whichever is smaller.
	DiskReserve uint64
	// DiskSpace lets tests replace the measurement of the data directory's disk. A total of 0 means unknown.
	DiskSpace func() (free, total uint64, err error)

	// Clock is this node's clock, for tests; default time.Now.
	Clock func() time.Time

	// Security secures the raft port. If it is nil, the network between the nodes is trusted.
	Security *transport.Security
	// API serves the connections over which other nodes forward calls to this node's API. If it is nil, such
	// connections are closed.
	API func(net.Conn)

	// Network replaces the raft port, for simulations; nil in production.
	Network func(*Node) (Network, error)

	// BootstrapDelay is how long a node without data, whose only peer is itself, waits before it creates a cluster. If
	// the node has lost its disk, the members of its old cluster call it meanwhile, and it stops. The default is 0.
	BootstrapDelay time.Duration
	// StaysAlone makes a cluster that has only this node refuse further members. It is for a node that creates a
	// cluster by itself: after the loss of its disk, that node could not tell that other members exist.
	StaysAlone bool
}

func (c Config) normalise() (Config, error) {
	if err := event.CheckName("node name", c.Name); err != nil {
		return c, err
	}
	c.RaftAdvertise = cmp.Or(c.RaftAdvertise, c.RaftListen)
	c.Limits = cmp.Or(c.Limits, event.DefaultLimits())
	c.MemoryBytes = cmp.Or(c.MemoryBytes, oslimit.Memory())
	c.FlushInterval = cmp.Or(c.FlushInterval, files.FlushInterval)
	c.SessionTTL = cmp.Or(c.SessionTTL, time.Hour)
	c.SnapshotLogBytes = cmp.Or(c.SnapshotLogBytes, files.SnapshotLogBytes)
	c.TrailingLogBytes = cmp.Or(c.TrailingLogBytes, files.TrailingLogBytes)
	c.CatchupRate = cmp.Or(c.CatchupRate, transport.DefaultSegmentRate)
	c.ScrubRate = cmp.Or(c.ScrubRate, scrubRate)
	c.ScrubInterval = cmp.Or(c.ScrubInterval, scrubInterval)
	c.Archive.Lag = cmp.Or(c.Archive.Lag, archiveLag)
	c.Archive.HoldBytes = cmp.Or(c.Archive.HoldBytes, archiveHoldBytes)
	c.HeartbeatTimeout = cmp.Or(c.HeartbeatTimeout, 350*time.Millisecond)
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, 350*time.Millisecond)
	c.LeaseTimeout = cmp.Or(c.LeaseTimeout, c.HeartbeatTimeout)
	c.FeatureLevel = cmp.Or(c.FeatureLevel, core.FeatureLevel)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if c.DiskSpace == nil {
		dir := c.Dir
		c.DiskSpace = func() (free, total uint64, err error) { return disk.SpaceOf(dir) }
	}
	if c.Clock == nil {
		c.Clock = time.Now
	}
	if c.RaftLogger == nil {
		c.RaftLogger = hclog.NewNullLogger()
	}
	if c.Fatal == nil {
		return c, fmt.Errorf("consensus: Config.Fatal is required")
	}
	c.Peers = slices.SortedFunc(slices.Values(c.Peers), func(a, b Peer) int { return cmp.Compare(a.Name, b.Name) })
	if c.Window > core.MaxWindow {
		// The cluster would reject a deduplication window of this size, and use the default instead.
		return c, fmt.Errorf("consensus: Config.Window is %d, must be at most %d", c.Window, core.MaxWindow)
	}
	return c, c.checkPeers()
}

func (c Config) checkPeers() error {
	self := false
	for i, p := range c.Peers {
		if i > 0 && c.Peers[i-1].Name == p.Name {
			return fmt.Errorf("peers: %q appears twice", p.Name)
		}
		if p.Address == "" {
			return fmt.Errorf("peers: %q has no address", p.Name)
		}
		self = self || p.Name == c.Name
	}
	if !self && c.Seeds == nil {
		return fmt.Errorf("peers: node %q itself is missing; add it", c.Name)
	}
	return nil
}

// raftConfig returns Raft's own settings.
func (c Config) raftConfig(id raft.ServerID) *raft.Config {
	r := raft.DefaultConfig()
	r.LocalID = id
	r.HeartbeatTimeout = c.HeartbeatTimeout
	r.ElectionTimeout = c.ElectionTimeout
	r.LeaderLeaseTimeout = c.LeaseTimeout
	// An idle follower learns of a commit only from the leader's next message. With Raft's default, readers on the
	// follower would wait for 50 ms.
	r.CommitTimeout = 2 * time.Millisecond
	// Raft limits a message by its number of entries, not its size, and an entry can have 4 MiB (ADR 3).
	r.MaxAppendEntries = 8
	// BatchApplyCh would buffer the apply channel. Entries that are still in the buffer when Raft shuts down get no
	// answer, so their futures would block forever.
	r.BatchApplyCh = false
	// Disable Raft's snapshot trigger, which counts entries. CompactLoop triggers snapshots by log size.
	r.SnapshotThreshold = 1 << 62
	r.SnapshotInterval = 24 * time.Hour
	r.TrailingLogs = 1 << 20
	r.NoSnapshotRestoreOnStart = true
	r.NoLegacyTelemetry = true
	r.Logger = c.RaftLogger
	return r
}

// firstSettings returns the commits that set the initial settings of a new cluster.
func (c Config) firstSettings() [][]byte {
	size := cmp.Or(c.SegmentBytes, core.DefaultSegmentBytes)
	settings := [][]byte{core.SettingCommit(core.SettingSegmentBytes, uint64(size), 0)}
	if c.Window != 0 {
		settings = append(settings, core.SettingCommit(core.SettingWindow, c.Window, 0))
	}
	return append(settings, c.First...)
}

// coreConfig returns the settings of the state.
func (c Config) coreConfig() core.Config {
	return core.Config{
		Machines:     c.Machines,
		FeatureLevel: c.FeatureLevel,
		HashInterval: c.HashInterval,
		SegmentBytes: c.SegmentBytes,
		Seam:         c.Seam,
		Logger:       c.Logger,
	}
}

// beat returns the time between two heartbeats, by default 100 ms. The leader's lease and the followers' timeouts keep
// running between heartbeats, so this time must be well below both.
func (c *Config) beat() time.Duration { return min(c.LeaseTimeout/2, c.HeartbeatTimeout*2/7) }

func (c Config) filesConfig() files.Config {
	return files.Config{
		Core:             c.coreConfig(),
		Raft:             c.raftConfig,
		FlushInterval:    c.FlushInterval,
		MemoryBytes:      c.MemoryBytes,
		LogSegmentBytes:  c.LogSegmentBytes,
		SnapshotLogBytes: c.SnapshotLogBytes,
		TrailingLogBytes: c.TrailingLogBytes,
		Archive:          c.Archive.Store,
		ArchiveKeys:      c.Archive.Keys,
	}
}

func (c Config) env() shared.Env {
	return shared.New(datadir.Directory{Dir: c.Dir, Seam: c.Seam}, c.APIURL, min(feature.Floor, c.FeatureLevel), c.Clock, c.Logger, c.Fatal)
}
