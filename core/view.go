package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/archived"
	"github.com/edri-io/edri/core/internal/dedup"
	"github.com/edri-io/edri/core/internal/heads"
	"github.com/edri-io/edri/core/internal/members"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/core/internal/sessions"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// AppliedIndex returns the index and term of the last Raft entry whose effects readers can see.
func (c *State) AppliedIndex() (index, term uint64) {
	m := c.published.Load()
	return m.Index, m.Term
}

// Meta returns the metadata of the state that readers currently see.
func (c *State) Meta() Meta { return *c.published.Load() }

// Epoch returns the cluster's epoch, zero until its first leader began.
func (c *State) Epoch() event.Epoch { return c.published.Load().Epoch }

// Journal returns the journal, for reads that need nothing of the state.
func (c *State) Journal() *log.Journal { return c.journal }

// Store returns the state's file, for snapshots and checks.
func (c *State) Store() *store.DB { return c.db }

// View is a consistent, read-only snapshot of the state and the journal. An open view prevents the release of memory
// and disk space, so close it soon.
type View struct {
	Meta
	streamReader
	sessionReader
	memberReader
	archiveReader

	tables  *rows.Tables
	mux     *Mux
	state   *store.View
	journal *log.View
	recent  *dedup.Index // is not part of the snapshot
}

// A View has the methods of these readers. The aliases give the embedded fields different names.
type (
	streamReader  = heads.Reader
	sessionReader = sessions.Reader
	memberReader  = members.Reader
	archiveReader = archived.Reader
)

// View opens a read-only snapshot of the state, as of the last call of Publish. Any goroutine may call it.
func (c *State) View() *View {
	c.publishing.Lock()
	defer c.publishing.Unlock()
	state, t := c.db.View(), &c.applier.tables
	return &View{
		Meta: *c.published.Load(), tables: t, mux: c.applier.mux, state: state, journal: c.journal.View(), recent: c.applier.recent,
		streamReader: heads.NewReader(state, t), sessionReader: sessions.NewReader(state, t),
		memberReader: members.NewReader(state, t), archiveReader: archived.NewReader(state, t),
	}
}

// Close releases the view.
func (v *View) Close() {
	v.journal.Close()
	v.state.Close()
}

// Journal returns the journal of the view, valid until its Close.
func (v *View) Journal() *log.View { return v.journal }

// Configuration returns the index of Raft's last configuration entry, and the configuration in Raft's encoding. It
// returns 0 and nil if there is no configuration yet.
func (v *View) Configuration() (index uint64, configuration []byte, err error) {
	row, err := v.state.Get(v.tables.Meta, rows.ConfigurationKey)
	if err != nil {
		return 0, nil, fmt.Errorf("read configuration: %w", err)
	}
	return rows.DecodeConfiguration(row)
}

// Get returns the value of a key of a state machine, nil if it is absent.
func (v *View) Get(machine string, key []byte) ([]byte, error) {
	return v.state.Get(v.tables.Of(machine), key)
}

// Scan iterates over a state machine's keys in [lo, hi). A nil bound means no limit.
func (v *View) Scan(machine string, lo, hi []byte, reverse bool) *store.Iterator {
	return v.state.Scan(v.tables.Of(machine), lo, hi, reverse)
}
