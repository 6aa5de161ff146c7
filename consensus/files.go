package consensus

import (
	"context"
	"errors"
	"fmt"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/core"
)

// files is the part of a node that stores its data: the Raft log, the state and the journal. It flushes the state and
// the journal, sends them to other nodes, and installs received copies. For Raft it provides the state machine (fsm)
// and the snapshot store.
//
// Lock the mutexes in this order: files.flushing, files.applying, current.replacing.
type files struct {
	shared
	peers filesNetwork
	cfg   filesConfig

	results     results
	replaceable func() bool // reports whether another node could take over as leader

	log     *raftlog.Log
	entries baseLog        // the log as Raft sees it
	news    transport.News // on the leader: tracks new entries and commits that the followers must be told of
	truncation

	flushing   sync.Mutex // held during a flush, and while the state is replaced
	applying   sync.Mutex // held while Raft's entries change the state
	flushNow   chan struct{}
	flushBegan chan struct{} // wakes a goroutine that waits for a flush; see awaitFlushRoom

	install atomic.Pointer[installed] // a received snapshot that waits for fsm.Restore
	staged  *staging
	archive segmentArchive
	resync  atomic.Pointer[resyncState] // nil unless the state is damaged and must be fetched
}

func newFiles(s shared, cfg filesConfig, peers filesNetwork, results results, replaceable func() bool) *files {
	return &files{
		shared: s, peers: peers,
		cfg:         cfg,
		results:     results,
		replaceable: replaceable,
		archive:     segmentArchive{Store: cfg.archive, keys: cfg.archiveKeys},
		flushBegan:  make(chan struct{}, 1),
		flushNow:    make(chan struct{}, 1),
	}
}

// filesConfig has the settings that this package needs. consensus.Config describes them.
type filesConfig struct {
	core             core.Config
	raft             func(raft.ServerID) *raft.Config
	flushInterval    time.Duration
	memoryBytes      int64
	logSegmentBytes  int
	snapshotLogBytes int64
	trailingLogBytes int64
	archive          objects.Store
	archiveKeys      *encryption.Keys
}

// truncation has the fields that decide when the Raft log may be truncated.
type truncation struct {
	exporting atomic.Bool   // a snapshot is on its way to another node
	holdUntil atomic.Int64  // when the log may be truncated again, ns since 1970
	compacted atomic.Uint64 // index of the last truncation
}

// filesNetwork has the methods of Network that the type files uses.
type filesNetwork interface {
	Transport() raft.Transport
	FetchSegment(ctx context.Context, peer raft.ServerID, address raft.ServerAddress, s transport.Segment, w io.Writer) (int64, error)
	FetchImage(ctx context.Context, peer raft.ServerID, address string, w io.Writer) error
}

// results passes the outcomes of applied commits to the callers that wait for them. The type waiters implements it.
type results interface {
	resolve(outcomes []core.Outcome, term uint64)
	skip()
}

// close closes the Raft log and the state, if they are open.
func (f *files) close() error {
	var errs []error
	if f.log != nil {
		errs = append(errs, f.log.Close())
	}
	if state := f.core.Load(); state != nil {
		errs = append(errs, state.Close())
	}
	return errors.Join(errs...)
}

// bootstrap writes the first Raft configuration.
//
// Raft refuses to bootstrap if an interrupted attempt has stored a term, so this function resets the term first. That
// is safe: without a configuration, the node cannot have voted in that term.
func (f *files) bootstrap(configuration raft.Configuration) error {
	if err := f.log.Stable().SetUint64([]byte("CurrentTerm"), 0); err != nil {
		return fmt.Errorf("reset term: %w", err)
	}
	f.logger.Info("making the cluster", "members", fmt.Sprint(configuration.Servers))
	if err := raft.BootstrapCluster(f.cfg.raft(f.serverID), f.log, f.log.Stable(), snapshots{f}, f.peers.Transport(), configuration); err != nil {
		return fmt.Errorf("bootstrap: %w", err)
	}
	return nil
}

// logCacheEntries is how many of the newest Raft log entries are cached in memory for replication. The cache is small
// because one entry may hold 1 MiB.
const logCacheEntries = 16

// startRaft starts Raft on the log and the state.
func (f *files) startRaft() (*raft.Raft, error) {
	cache, err := raft.NewLogCache(logCacheEntries, dispatchLog{f.log, f.leads, &f.news})
	if err != nil {
		return nil, fmt.Errorf("make log cache: %w", err)
	}
	f.entries.LogStore = cache
	r, err := raft.NewRaft(f.cfg.raft(f.serverID), fsm{f}, &f.entries, f.log.Stable(), snapshots{f}, f.peers.Transport())
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}
	return r, nil
}
