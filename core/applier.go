package core

import (
	"fmt"
	"sync/atomic"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/dedup"
	"github.com/edri-io/edri/core/internal/heads"
	"github.com/edri-io/edri/core/internal/members"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/core/internal/sessions"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// decodeAhead is how many commits of a Raft entry are decoded before the first is executed. This lets dedup.Index
// load their data into the CPU cache together.
const decodeAhead = 32

// maxBatchRecords is the largest capacity at which the slice of records is kept for reuse.
const maxBatchRecords = 4096

// applier is the part of a State that applying an entry may read and change. It can reach neither the files nor what
// readers see, so its changes stay hidden until State.Publish. Only the goroutine that calls Apply uses it.
type applier struct {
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
	refusalNotes     []note       // the notes of the current commit that no rollback drops
	observed         []any        // buffer that notify reuses
	smallStamp       int64        // see State.SmallCommitStamp

	// These fields describe the Raft entry that is being applied.
	now        int64
	principal  string         // sender of the current commit
	together   []codec.Op     // the commit's operations, if it is all-or-nothing; see Tx.Beside
	running    int            // the index of the running operation in its commit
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

	// Any goroutine may read these fields.
	paused      atomic.Bool                  // the cluster was restored, and is not resumed yet
	checkpoints atomic.Pointer[[]Checkpoint] // recent state hashes, oldest first; copy-on-write
}

// load reads the state into memory.
func (c *applier) load(tx *store.Tx, tables rows.Tables, cfg Config) error {
	c.tx, c.tables = tx, tables
	c.mux, c.reactors = cfg.Machines, reactorsOf(cfg.Machines)
	c.segmentBytes, c.featureLevel, c.hashInterval = cfg.SegmentBytes, cfg.FeatureLevel, cfg.HashInterval
	c.heads = heads.NewCache(c.table(c.tables.Streams))
	c.members = members.NewTables(c.table(c.tables.Members), c.table(c.tables.Changes))
	steps := []func() error{c.loadMeta, c.loadEditions, c.loadSegmentBytes, c.loadPaused, c.loadSessions, c.loadPurges, c.loadRules}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	size, err := c.loadSetting(SettingWindow, DefaultWindow)
	if err != nil {
		return err
	}
	if c.recent, err = dedup.Load(c.table(c.tables.Fingerprints), &c.meta, size, cfg.InMemory); err != nil {
		return err
	}
	kept := AddCheckpoint(nil, c.meta.Checkpoint)
	c.checkpoints.Store(&kept)
	return nil
}

func (c *applier) loadMeta() error {
	row, err := c.tx.Get(c.tables.Meta, rows.MetaKey)
	if err != nil {
		return fmt.Errorf("read meta: %w", err)
	}
	if row == nil { // a new state
		c.meta = Meta{Floor: 1, Trimmed: 1, Feature: feature.First}
		return nil
	}
	if c.meta, err = rows.DecodeMeta(row); err != nil {
		return err
	}
	if c.meta.Feature > c.featureLevel {
		return TooOld(c.meta.Feature, c.featureLevel)
	}
	return nil
}

// loadSegmentBytes loads the replicated setting for the size of a journal file. The setting overrides the node's
// configuration, so that all nodes end their files at the same positions.
func (c *applier) loadSegmentBytes() error {
	size, err := c.loadSetting(SettingSegmentBytes, uint64(c.segmentBytes))
	c.segmentBytes = int64(size)
	return err
}

func (c *applier) loadSessions() (err error) {
	c.sessions, err = sessions.Load(c.table(c.tables.Sessions), c.table(c.tables.Producers))
	return err
}

// writeRows writes the changed streams, sessions and metadata to their tables. Apply changes them only in memory.
func (c *applier) writeRows() {
	c.heads.Write()
	c.sessions.Write()
	c.scratch = rows.AppendMeta(c.scratch[:0], &c.meta)
	c.tx.Put(c.tables.Meta, rows.MetaKey, c.scratch)
}

// table returns one of this package's tables, outside the transaction of the current commit.
func (c *applier) table(id store.Table) rows.Table { return rows.NewTable(c.tx, &c.hash, id) }

// beginBatch forgets the changes that were just published.
func (c *applier) beginBatch() {
	c.changed, c.retentionChanged = false, false
	clear(c.batch) // the journal now owns the records' memory
	c.batch = c.batch[:0]
	if cap(c.batch) > maxBatchRecords {
		c.batch = nil
	}
}
