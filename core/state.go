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

	"github.com/edri-io/edri/core/internal/rows"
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
// documentation. It owns the files, and shows the changes of its applier to readers.
//
// One goroutine at a time may call Apply, ApplyConfiguration, Publish, Freeze and Close. All other methods are
// safe for concurrent use.
type State struct {
	db      *store.DB
	journal *log.Journal
	applier applier
	err     error // set after a fatal error or Close

	publishing sync.Mutex // held during Publish and View, so that a view's parts are consistent
	published  atomic.Pointer[Meta]
	// durable is the metadata of the state on disk. It records the oldest position that retention keeps (Mark.First).
	// Earlier events will never be read again, even after a crash.
	durable atomic.Pointer[Meta]

	erased     atomic.Uint64 // position of the last erasure that this node has finished
	smallStamp atomic.Int64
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
	c := &State{db: db}
	if err := c.applier.load(db.Begin(), rows.TablesOf(db, cfg.Machines.names()), cfg); err != nil {
		return nil, errors.Join(fmt.Errorf("load state: %w", err), db.Close())
	}
	meta := c.applier.meta
	c.published.Store(&meta)
	c.durable.Store(&meta)
	c.journal, err = log.Prepare(filepath.Join(dir, JournalDir), c.applier.meta.Mark, log.Config{
		SegmentBytes: c.applier.segmentBytes, MaxOpen: cfg.MaxOpen, InMemory: cfg.InMemory, Seam: cfg.Seam, Logger: cfg.Logger,
	})
	if err != nil {
		c.applier.recent.Close()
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
	c.journal.Retain(c.applier.meta.Mark.First, c.applier.purges.Copy())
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
	a := &c.applier
	if c.err != nil || !a.changed {
		return
	}
	a.writeRows()
	a.notify(true, a.meta.Index)
	a.foresee()
	meta := a.meta
	c.publishing.Lock()
	c.db.Publish()
	if len(a.batch) > 0 {
		c.journal.Append(a.batch, meta.Mark)
	}
	if a.retentionChanged {
		c.journal.Retain(meta.Mark.First, a.purges.Copy())
	}
	c.published.Store(&meta)
	c.publishing.Unlock()
	c.smallStamp.Store(a.smallStamp)
	a.beginBatch()
}

// RowCounts returns how many rows were read and written since Open. Reads of views do not count. Call it on the
// goroutine that calls Apply.
func (c *State) RowCounts() (read, written uint64) { return c.applier.tx.RowCounts() }

// Close waits until all views are closed, and then closes the files. It does not write pending changes to disk. After a
// restart, the node applies them again from the Raft log.
func (c *State) Close() error {
	c.err = errors.New("the state is closed")
	c.applier.recent.Close()
	return errors.Join(c.journal.Close(), c.db.Close())
}
