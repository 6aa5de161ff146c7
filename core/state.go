package core

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/dedup"
	"github.com/edri-io/edri/core/internal/heads"
	"github.com/edri-io/edri/core/internal/members"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/core/internal/sessions"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// The names of the state file and of the journal's folder, within the directory that is passed to Open.
const (
	StateFile  = "state.db"
	JournalDir = "journal"
)

// DefaultSegmentBytes is the default size at which a file (segment) of the journal is full.
const DefaultSegmentBytes = 256 << 20

// decodeAhead is how many commits of a Raft entry are decoded before the first is executed. This lets dedup.Index
// load their data into the CPU cache together.
const decodeAhead = 32

// maxBatchRecords is the largest capacity at which the slice of records is kept for reuse.
const maxBatchRecords = 4096

// Config configures a State. The zero value is usable.
type Config struct {
	// SegmentBytes is how many bytes of records fill one file (segment) of the journal, by default DefaultSegmentBytes.
	// SettingSegmentBytes overrides it, if it is set.
	SegmentBytes int64
	// MaxOpen is how many finished journal files are kept open, see log.Config.
	MaxOpen int
	// InitialMmap is the initial size of the state file's memory map, see store.Config.
	InitialMmap int64
	// Machines has the state machines that execute the operations with the numbers 16-99 and 128-255. It may be nil.
	Machines *Mux
	// FeatureLevel is the highest feature level that can be applied. The default is this binary's level. Only tests set
	// it.
	FeatureLevel uint32
	// HashInterval is the number of Raft entries between the points at which nodes compare the hashes of their states.
	// The default is 10,000. It must be the same on every node.
	HashInterval uint64
	// InMemory keeps the state and the journal in memory, for tests. No directory is used, Freeze returns nil, and the
	// State need not be closed.
	InMemory bool
	// Seam lets tests inject faults into file operations. It may be nil.
	Seam fault.Seam
	// Logger receives log messages. If it is nil, nothing is logged.
	Logger *slog.Logger
}

// State is the replicated state, which every node builds identically from the committed Raft entries; see the package's
// documentation. One goroutine at a time may call Apply, ApplyConfiguration, Publish, Freeze and Close. All other
// methods are safe for concurrent use.
type State struct {
	db           *store.DB
	journal      *log.Journal
	mux          *Mux
	segmentBytes int64
	featureLevel uint32 // highest feature level that this binary supports
	hashInterval uint64
	tables       rows.Tables

	// Applying an entry changes the rows in tx and the following fields.
	tx               *store.Tx
	meta             Meta // its field Floor is updated at the end of each Raft entry
	recent           *dedup.Index
	sessions         *sessions.Table
	members          members.Tables
	heads            heads.Cache
	purges           log.Purges
	retentionChanged bool         // retention or a purge took effect since the last Publish
	batch            []log.Record // records appended since the last Publish
	changed          bool         // the state has changed since the last Publish
	notes            []note       // change notifications (Tx.Note) that are not delivered yet
	observed         []any        // buffer that notify reuses
	err              error        // set after a fatal error or Close
	paused           atomic.Bool  // the cluster was restored, and is not resumed yet

	// These fields describe the Raft entry that is being applied.
	now        int64
	principal  string         // sender of the current commit
	together   []codec.Op     // the commit's operations, if it is all-or-nothing; see Tx.Beside
	cause      event.Position // the event whose delivery the commit ends; see Tx.Settles
	first      event.Position // position of the commit's first event, see guard.go
	refusals   codec.Refusals // invalid events of the current operation
	entryEpoch event.Epoch
	hash       rows.Hash
	encoder    codec.Encoder
	results    []byte // buffer that backs each Outcome.Result
	commits    [decodeAhead]codec.Commit
	reactors   []reactor

	// These fields describe the current commit. Their memory is reused for the next commit.
	overlay   *store.Tx // the commit's transaction; nil until a state machine needs it
	operation Tx
	opResults []codec.OpResult
	origin    string // where the next event was copied from; see Tx.Arrives
	copies    copies
	scratch   []byte

	publishing sync.Mutex // held during Publish and View, so that a view's parts are consistent
	published  atomic.Pointer[Meta]
	// durable is the metadata of the state on disk. It records the oldest position that retention keeps (Mark.First).
	// Earlier events will never be read again, even after a crash.
	durable atomic.Pointer[Meta]

	erased atomic.Uint64 // position of the last erasure that this node has finished

	checkpoints atomic.Pointer[[]Checkpoint] // recent state hashes, oldest first; copy-on-write
}

// Open is Prepare and then Recover.
func Open(dir string, cfg Config) (*State, error) {
	c, err := Prepare(dir, cfg)
	if err != nil {
		return nil, err
	}
	if err := c.Recover(); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Prepare opens or creates the state in a directory, which must exist, and checks the journal without changing it.
// Until Recover has succeeded, views have the state's rows but no events, and nothing may be applied.
//
// Errors wrap store.ErrCorrupt if the state or the journal are damaged or do not fit together.
func Prepare(dir string, cfg Config) (*State, error) {
	if cfg.SegmentBytes == 0 {
		cfg.SegmentBytes = DefaultSegmentBytes
	}
	cfg.FeatureLevel = cmp.Or(cfg.FeatureLevel, FeatureLevel)
	cfg.HashInterval = cmp.Or(cfg.HashInterval, defaultHashInterval)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if !cfg.InMemory {
		if err := checkOrphans(dir); err != nil {
			return nil, err
		}
	}
	names := append(slices.Clone(rows.CoreTables), cfg.Machines.names()...)
	db, err := store.Open(filepath.Join(dir, StateFile), store.Config{
		InMemory: cfg.InMemory, Seam: cfg.Seam, InitialMmap: cfg.InitialMmap, Logger: cfg.Logger,
		Tables: names, AppendOrdered: []string{rows.TableFingerprints, rows.TableSessions},
	})
	if err != nil {
		return nil, fmt.Errorf("open state: %w", err)
	}
	c := &State{db: db, mux: cfg.Machines, segmentBytes: cfg.SegmentBytes,
		featureLevel: cfg.FeatureLevel, hashInterval: cfg.HashInterval, reactors: reactorsOf(cfg.Machines)}
	c.tables = rows.TablesOf(db, cfg.Machines.names())
	c.tx = db.Begin()
	if err := c.load(cfg.InMemory); err != nil {
		return nil, errors.Join(fmt.Errorf("load state: %w", err), db.Close())
	}
	c.journal, err = log.Prepare(filepath.Join(dir, JournalDir), c.meta.Mark, log.Config{
		SegmentBytes: c.segmentBytes, MaxOpen: cfg.MaxOpen, InMemory: cfg.InMemory, Seam: cfg.Seam, Logger: cfg.Logger,
	})
	if err != nil {
		c.recent.Close()
		return nil, errors.Join(fmt.Errorf("open journal: %w", err), db.Close())
	}
	return c, nil
}

// JournalAhead reports whether Recover would remove events. Call it between Prepare and Recover.
func (c *State) JournalAhead() bool { return c.journal.Ahead() }

// Recover removes any events that the journal has beyond the last position in the state file. The caller must apply
// the Raft entries after AppliedIndex again.
func (c *State) Recover() error {
	if err := c.journal.Recover(); err != nil {
		return err
	}
	c.journal.Retain(c.meta.Mark.First, c.purges.Copy())
	return nil
}

// checkOrphans returns an error if dir has a journal but no state file. Opening it with a new, empty state would
// truncate the whole journal.
func checkOrphans(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, StateFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entries, err := os.ReadDir(filepath.Join(dir, JournalDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read journal's directory: %w", err)
	}
	if len(entries) > 0 {
		return fmt.Errorf("%w: %s has a journal but no %s", store.ErrCorrupt, dir, StateFile)
	}
	return nil
}

// Publish atomically makes the newly applied changes visible to readers. Call it after each batch of Raft entries.
func (c *State) Publish() {
	if c.err != nil || !c.changed {
		return
	}
	c.changed = false
	c.writeRows()
	c.notify(true, c.meta.Index)
	c.foresee()
	meta := c.meta
	c.publishing.Lock()
	c.db.Publish()
	if len(c.batch) > 0 {
		c.journal.Append(c.batch, c.meta.Mark)
	}
	if c.retentionChanged {
		c.retentionChanged = false
		c.journal.Retain(c.meta.Mark.First, c.purges.Copy())
	}
	c.published.Store(&meta)
	c.publishing.Unlock()
	clear(c.batch) // the journal now owns the records' memory
	if c.batch = c.batch[:0]; cap(c.batch) > maxBatchRecords {
		c.batch = nil
	}
}

// writeRows writes the changed streams, sessions and metadata to their tables. Apply changes them only in memory.
func (c *State) writeRows() {
	c.heads.Write()
	c.sessions.Write()
	c.scratch = rows.AppendMeta(c.scratch[:0], &c.meta)
	c.tx.Put(c.tables.Meta, rows.MetaKey, c.scratch)
}

// table returns one of this package's tables, outside the transaction of the current commit.
func (c *State) table(id store.Table) rows.Table { return rows.NewTable(c.tx, &c.hash, id) }

// RowCounts returns how many rows were read and written since Open. Reads of views do not count. Call it on the
// goroutine that calls Apply.
func (c *State) RowCounts() (read, written uint64) { return c.tx.RowCounts() }

// Close waits until all views are closed, and then closes the files. It does not write pending changes to disk. After a
// restart, the node applies them again from the Raft log.
func (c *State) Close() error {
	c.err = errors.New("the state is closed")
	c.recent.Close()
	return errors.Join(c.journal.Close(), c.db.Close())
}
