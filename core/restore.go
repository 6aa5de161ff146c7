package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/archived"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/origin"
)

// incarnationGap is how far a restored cluster moves the counter that gives sessions and runs their unique numbers. The
// original cluster may have issued more numbers after the backup. A session or run with such a number must not be
// mistaken for a session or run of the restored cluster.
const incarnationGap = 1 << 32

// Lineage has the settings with which a restored state starts as a new cluster.
type Lineage struct {
	Epoch         event.Epoch
	Self          Member // the only member of the new cluster
	Configuration []byte // Raft's configuration, which contains only Self
	// Former lists the Raft server ids of the cluster from which the backup was taken.
	Former []string
	Paused bool // start no due work until an operator resumes the cluster; see SettingPaused
	// Site is a new id for the cluster, which then forgets its earlier epochs. If Site is zero, the cluster keeps its
	// id and its list of epochs.
	Site event.Epoch
	// HoldLevel raises the feature level only to feature.Floor, instead of the binary's level.
	HoldLevel bool
}

// BeginLineage turns a restored state into the state of a new cluster, as of the last applied Raft entry. It returns
// how many client sessions it ended, and how many named sessions (producers) it kept.
//
// The history, streams, deduplication window, settings and rows of state machines are kept. Named producers keep their
// sequence numbers and results, so that an import can resume. Other sessions end, because their new results could not
// be distinguished from results of the old cluster. Clients notice the new epoch and open new sessions. The members of
// the old cluster are marked as removed, so an old node stops if it contacts the new cluster.
func (c *State) BeginLineage(l Lineage) (ended, producers int, err error) {
	ended, producers, err = c.applier.beginLineage(l)
	if err == nil {
		c.Publish()
	}
	return ended, producers, err
}

func (c *applier) beginLineage(l Lineage) (ended, producers int, err error) {
	ended, producers = c.sessions.KeepOnlyProducers()
	if err := c.members.Restart(l.Self, l.Former); err != nil {
		return 0, 0, err
	}
	c.pause(l.Paused)
	c.tx.Put(c.tables.Meta, rows.ConfigurationKey, append(rows.BE8(c.meta.Index), l.Configuration...))
	if err := c.branch(l.Epoch); err != nil {
		return 0, 0, err
	}
	if !l.Site.IsZero() {
		c.table(c.tables.Meta).Put(lineageKey, origin.Lineage{{Epoch: l.Site}, {Epoch: l.Epoch, After: c.meta.Mark.Last}}.Append(nil))
		// A cluster with a new id needs its own archive. It must never take over the archive of the original cluster.
		if err := archived.DeleteAll(c.table(c.tables.Meta)); err != nil {
			return 0, 0, err
		}
	}
	c.meta.Epoch, c.meta.Leader = l.Epoch, ""
	c.meta.Incarnation += incarnationGap
	// Raise the feature level now. At an older level, new work would reuse the ids of work that the restore has lost.
	level := c.featureLevel
	if l.HoldLevel {
		level = feature.Floor
	}
	if err := c.raiseFeature(uint64(level)); err != nil {
		return 0, 0, err
	}
	if err := c.runRestoreHooks(); err != nil {
		return 0, 0, err
	}
	c.changed = true
	return ended, producers, nil
}

// runRestoreHooks lets the state machines change their rows for the new cluster.
func (c *applier) runRestoreHooks() error {
	if c.mux == nil {
		return nil
	}
	for _, m := range c.mux.machines {
		if m.Restored == nil {
			continue
		}
		if err := m.Restored(&Tx{applier: c, tx: c.tx, machine: m.Name, table: c.tables.Of(m.Name)}); err != nil {
			return fmt.Errorf("restore %s: %w", m.Name, err)
		}
	}
	return nil
}

// lineageKey is the key of the cluster's epochs in the table meta. There is no row before the first restore.
var lineageKey = []byte("lineage")

// Lineage returns the cluster's id and its epochs.
func (v *View) Lineage() (origin.Lineage, error) {
	row, err := v.state.Get(v.tables.Meta, lineageKey)
	return lineageOf(row, v.Epoch, err)
}

// Lineage returns the cluster's id and its epochs.
func (t *Tx) Lineage() (origin.Lineage, error) {
	row, err := t.tx.Get(t.applier.tables.Meta, lineageKey)
	return lineageOf(row, t.applier.meta.Epoch, err)
}

func lineageOf(row []byte, epoch event.Epoch, err error) (origin.Lineage, error) {
	if err != nil {
		return nil, fmt.Errorf("read lineage: %w", err)
	}
	l, err := origin.ParseLineage(row)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", rows.ErrCorrupt, err)
	}
	if l.Current() != epoch {
		// If the row lists only other epochs, the state was restored by a version of edri without links. That version
		// did not record where the new epoch began, so the cluster counts as a new cluster.
		return origin.Lineage{{Epoch: epoch}}, nil
	}
	return l, nil
}

// branch adds a new epoch to the stored list of the cluster's epochs. The epoch begins after the journal's last event.
func (c *applier) branch(epoch event.Epoch) error {
	l, err := (&Tx{applier: c, tx: c.tx}).Lineage()
	if err == nil {
		c.table(c.tables.Meta).Put(lineageKey, append(l, origin.Branch{Epoch: epoch, After: c.meta.Mark.Last}).Append(nil))
	}
	return err
}

// Paused reports whether the state was restored and has not been resumed yet. The result includes changes that are
// applied but not yet visible to readers. Any goroutine may call it.
func (c *State) Paused() bool { return c.applier.paused.Load() }

// pause sets or clears SettingPaused in a restored state.
func (c *applier) pause(paused bool) {
	if !paused {
		c.table(c.tables.Settings).Delete([]byte(SettingPaused))
		return
	}
	c.table(c.tables.Settings).Put([]byte(SettingPaused), rows.BE8(1))
}

func (c *applier) loadPaused() error {
	value, err := c.loadSetting(SettingPaused, 0)
	c.paused.Store(value != 0)
	return err
}
