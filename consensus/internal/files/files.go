package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
)

// Files is the part of a node that stores its data: the Raft log, the state and the journal. It flushes the state and
// the journal, sends them to other nodes, and installs received copies. For Raft it provides the state machine (fsm)
// and the snapshot store.
//
// Lock the mutexes in this order: Files.flushing, Files.applying, shared.CurrentState.Replacing.
type Files struct {
	shared.Env
	peers  Network
	Config Config

	results     Results
	replaceable func() bool // reports whether another node could take over as leader

	Log     *raftlog.Log
	Entries BaseLog        // the log as Raft sees it
	News    transport.News // on the leader: tracks new entries and commits that the followers must be told of
	truncation
	logErased atomic.Uint64 // see LogErased

	flushing   sync.Mutex // held during a flush, and while the state is replaced
	applying   sync.Mutex // held while Raft's entries change the state
	flushNow   chan struct{}
	flushBegan chan struct{} // wakes a goroutine that waits for a flush; see awaitFlushRoom

	install atomic.Pointer[Installed] // a received snapshot that waits for fsm.Restore
	Staged  *snapshot.Staging
	archive segmentArchive
	resync  atomic.Pointer[resyncState] // nil unless the state is damaged and must be fetched
}

// New returns Files that are not open yet. replaceable reports whether another node could take over as leader.
func New(s shared.Env, cfg Config, peers Network, results Results, replaceable func() bool) *Files {
	return &Files{
		Env: s, peers: peers,
		Config:      cfg,
		results:     results,
		replaceable: replaceable,
		archive:     segmentArchive{Store: cfg.Archive, keys: cfg.ArchiveKeys},
		flushBegan:  make(chan struct{}, 1),
		flushNow:    make(chan struct{}, 1),
	}
}

// Config has the settings that this package needs. consensus.Config describes them.
type Config struct {
	Core             core.Config
	Raft             func(raft.ServerID) *raft.Config
	FlushInterval    time.Duration
	MemoryBytes      int64
	LogSegmentBytes  int
	SnapshotLogBytes int64
	TrailingLogBytes int64
	Archive          objects.Store
	ArchiveKeys      *encryption.Keys
}

// truncation has the fields that decide when the Raft log may be truncated.
type truncation struct {
	exporting atomic.Bool   // a snapshot is on its way to another node
	holdUntil atomic.Int64  // when the log may be truncated again, ns since 1970
	compacted atomic.Uint64 // index of the last truncation
}

// Network has the methods of consensus.Network that this package uses.
type Network interface {
	Transport() raft.Transport
	FetchSegment(ctx context.Context, peer raft.ServerID, address raft.ServerAddress, s transport.Segment, w io.Writer) (int64, error)
	FetchImage(ctx context.Context, peer raft.ServerID, address string, w io.Writer) error
}

// Results passes the outcomes of applied commits to the callers that wait for them.
type Results interface {
	Resolve(outcomes []core.Outcome, term uint64)
	Skip()
}

// Close closes the Raft log and the state, if they are open.
func (f *Files) Close() error {
	var errs []error
	if f.Log != nil {
		errs = append(errs, f.Log.Close())
	}
	if state := f.Core.Load(); state != nil {
		errs = append(errs, state.Close())
	}
	return errors.Join(errs...)
}

// Bootstrap writes the first Raft configuration.
//
// Raft refuses to bootstrap if an interrupted attempt has stored a term, so this function resets the term first. That
// is safe: without a configuration, the node cannot have voted in that term.
func (f *Files) Bootstrap(configuration raft.Configuration) error {
	if err := f.Log.Stable().SetUint64([]byte("CurrentTerm"), 0); err != nil {
		return fmt.Errorf("reset term: %w", err)
	}
	f.Logger.Info("making the cluster", "members", fmt.Sprint(configuration.Servers))
	if err := raft.BootstrapCluster(f.Config.Raft(f.ServerID), f.Log, f.Log.Stable(), snapshots{f}, f.peers.Transport(), configuration); err != nil {
		return fmt.Errorf("bootstrap: %w", err)
	}
	return nil
}

// logCacheEntries is how many of the newest Raft log entries are cached in memory for replication. The cache is small
// because one entry may hold 1 MiB.
const logCacheEntries = 16

// StartRaft starts Raft on the log and the state.
func (f *Files) StartRaft() (*raft.Raft, error) {
	cache, err := raft.NewLogCache(logCacheEntries, dispatchLog{f.Log, f.Leads, &f.News})
	if err != nil {
		return nil, fmt.Errorf("make log cache: %w", err)
	}
	f.Entries.LogStore = cache
	r, err := raft.NewRaft(f.Config.Raft(f.ServerID), fsm{f}, &f.Entries, f.Log.Stable(), snapshots{f}, f.peers.Transport())
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}
	return r, nil
}
