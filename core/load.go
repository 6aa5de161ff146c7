package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/dedup"
	"github.com/edri-io/edri/core/internal/heads"
	"github.com/edri-io/edri/core/internal/members"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/core/internal/sessions"
	"github.com/edri-io/edri/internal/format/feature"
)

// load reads the state into memory.
func (c *State) load(inMemory bool) error {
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
	if c.recent, err = dedup.Load(c.table(c.tables.Fingerprints), &c.meta, size, inMemory); err != nil {
		return err
	}
	meta := c.meta
	c.published.Store(&meta)
	kept := AddCheckpoint(nil, meta.Checkpoint)
	c.checkpoints.Store(&kept)
	c.durable.Store(&meta)
	return nil
}

func (c *State) loadMeta() error {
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
func (c *State) loadSegmentBytes() error {
	size, err := c.loadSetting(SettingSegmentBytes, uint64(c.segmentBytes))
	c.segmentBytes = int64(size)
	return err
}

func (c *State) loadSessions() (err error) {
	c.sessions, err = sessions.Load(c.table(c.tables.Sessions), c.table(c.tables.Producers))
	return err
}
