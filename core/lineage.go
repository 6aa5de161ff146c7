package core

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/store"
)

// incarnationGap is how many incarnations a new lineage skips. The old one may have gone
// on after the backup and given out numbers that this state does not know. A session or
// run with one of them must not be taken for one of the new lineage.
const incarnationGap = 1 << 32

// Lineage is how a state that was restored begins as a cluster of its own.
type Lineage struct {
	Epoch         event.Epoch
	Self          Member // its one member
	Configuration []byte // Raft's, with that member alone
	// Former are the server ids of the cluster that the state comes from, as Raft knew them.
	Former []string
	Paused bool // see SettingPaused
	// Site, unless it is zero, replaces the cluster's id and its earlier epochs.
	Site event.Epoch
}

// BeginLineage makes the state that of a new cluster, as of the last applied entry. It
// returns how many sessions it ended, and how many producers it kept.
//
// The history, streams, the deduplication window, settings, the rows of state machines,
// and named producers with their sequences and results survive, so that an import goes
// on at its line. Sessions end: their owners learn it from the epoch and make new ones;
// their results could not be told from those of the old lineage. The members of the old
// cluster are marked as removed: one of them that meets the new cluster stops.
func (c *State) BeginLineage(l Lineage) (ended, producers int, err error) {
	for _, s := range c.sessions.byID {
		if s.producer == "" {
			c.sessions.remove(s)
			ended++
		}
	}
	if err := c.removeMembers(l.Former); err != nil {
		return 0, 0, err
	}
	if err := c.deleteAll(c.tables.changes); err != nil {
		return 0, 0, fmt.Errorf("read changes: %w", err)
	}
	c.pause(l.Paused)
	c.put(c.tables.members, []byte(l.Self.ServerID), l.Self.appendRow(nil))
	c.tx.Put(c.tables.meta, configurationKey, append(be8(c.meta.Index), l.Configuration...))
	if err := c.branch(l.Epoch); err != nil {
		return 0, 0, err
	}
	if !l.Site.IsZero() {
		c.put(c.tables.meta, lineageKey, origin.Lineage{{Epoch: l.Site}, {Epoch: l.Epoch, After: c.meta.Mark.Last}}.Append(nil))
		// A new site has its own archive, and must never take over the archive of its source.
		if err := c.deleteArchiveRows(archiveKeys); err != nil {
			return 0, 0, err
		}
	}
	c.meta.Epoch, c.meta.Leader = l.Epoch, ""
	c.meta.Incarnation += incarnationGap
	// At an older level, the first new work would get the ids of work that the restore has lost.
	if err := c.raiseFeature(uint64(c.featureLevel)); err != nil {
		return 0, 0, err
	}
	if err := c.tellRestored(); err != nil {
		return 0, 0, err
	}
	c.changed = true
	c.Publish()
	return ended, len(c.sessions.byID), nil
}

// tellRestored lets the state machines change their rows for the new cluster.
func (c *State) tellRestored() error {
	if c.mux == nil {
		return nil
	}
	for _, m := range c.mux.machines {
		if m.Restored == nil {
			continue
		}
		if err := m.Restored(&Tx{core: c, tx: c.tx, machine: m.Name, table: c.tables.of(m.Name)}); err != nil {
			return fmt.Errorf("restore %s: %w", m.Name, err)
		}
	}
	return nil
}

// removeMembers marks the former servers, and all others that have a row, as out for good.
func (c *State) removeMembers(former []string) error {
	keys, err := c.keys(c.tables.members)
	if err != nil {
		return fmt.Errorf("read members: %w", err)
	}
	for _, id := range former {
		keys = append(keys, []byte(id))
	}
	for _, key := range keys {
		c.put(c.tables.members, key, Member{Removed: true}.appendRow(nil))
	}
	return nil
}

func (c *State) deleteAll(table store.Table) error {
	keys, err := c.keys(table)
	for _, key := range keys {
		c.tx.Delete(table, key)
	}
	return err
}

// keys returns the keys of a table that is small.
func (c *State) keys(table store.Table) (keys [][]byte, err error) {
	it := c.tx.Scan(table, nil, nil, false)
	defer it.Close()
	for it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	return keys, it.Err()
}
