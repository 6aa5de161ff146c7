package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// load reads the state into memory.
func (c *State) load() error {
	c.heads.byName = map[string]*head{}
	c.sessions.byID = map[uint64]*session{}
	steps := []func() error{c.loadMeta, c.loadEditions, c.loadSegmentBytes, c.loadPaused, c.loadSessions, c.loadPurges, c.loadRules, c.loadWindow}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	meta := c.meta
	c.published.Store(&meta)
	kept := AddCheckpoint(nil, meta.Checkpoint)
	c.checkpoints.Store(&kept)
	c.durable.Store(&meta)
	return nil
}

func (c *State) loadMeta() error {
	row, err := c.tx.Get(c.tables.meta, metaKey)
	if err != nil {
		return fmt.Errorf("read meta: %w", err)
	}
	if row == nil { // a new state
		c.meta = Meta{Floor: 1, Trimmed: 1, Feature: feature.First}
		return nil
	}
	if c.meta, err = decodeMeta(row); err != nil {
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

func (c *State) loadSessions() error {
	it := c.tx.Scan(c.tables.sessions, nil, nil, false)
	defer it.Close()
	for it.Next() {
		if len(it.Key()) != 8 {
			return fmt.Errorf("%w: a session's key has %d bytes", errRow, len(it.Key()))
		}
		s, err := decodeSession(be64(it.Key()), it.Value())
		if err != nil {
			return err
		}
		c.sessions.add(s)
	}
	if err := it.Err(); err != nil {
		return fmt.Errorf("read sessions: %w", err)
	}
	return nil
}

// loadWindow rebuilds the in-memory index for duplicate detection from the stored hashes of recent events. It fails if
// the hashes of any such event are missing.
func (c *State) loadWindow() error {
	size, err := c.loadSetting(SettingWindow, DefaultWindow)
	if err != nil {
		return err
	}
	c.window.reset(size, c.meta.Floor)
	c.window.reindex(c.window.indexFor(uint64(c.meta.Mark.Last) + 1 - c.meta.Floor))
	next, last := c.meta.Trimmed, uint64(c.meta.Mark.Last)
	it := c.tx.Scan(c.tables.fingerprints, nil, nil, false)
	defer it.Close()
	for it.Next() {
		key, value := it.Key(), it.Value()
		if len(key) != 8 || be64(key) != next || len(value) == 0 || len(value)%fingerprintBytes != 0 {
			return fmt.Errorf("%w: fingerprints at key %x, want %d", errRow, key, next)
		}
		for ; len(value) > 0; value = value[fingerprintBytes:] {
			if next >= c.meta.Floor {
				f := event.ParseFingerprint(value)
				earlier, _, err := c.window.find(idOf(&f))
				if err != nil {
					return err
				}
				c.window.add(&f, earlier)
			}
			next++
		}
	}
	if err := it.Err(); err != nil {
		return fmt.Errorf("read fingerprints: %w", err)
	}
	if next != last+1 {
		return fmt.Errorf("%w: fingerprints end at %d, the journal at %d", errRow, next-1, last)
	}
	return nil
}
