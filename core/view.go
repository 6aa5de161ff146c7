package core

import (
	"bytes"
	"fmt"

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
	core    *State
	state   *store.View
	journal *log.View
}

// View opens a read-only snapshot of the state, as of the last call of Publish. Any goroutine may call it.
func (c *State) View() *View {
	c.publishing.Lock()
	defer c.publishing.Unlock()
	return &View{Meta: *c.published.Load(), core: c, state: c.db.View(), journal: c.journal.View()}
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
	row, err := v.state.Get(v.core.tables.meta, configurationKey)
	if err != nil {
		return 0, nil, fmt.Errorf("read configuration: %w", err)
	}
	return decodeConfiguration(row)
}

func decodeConfiguration(row []byte) (uint64, []byte, error) {
	if row == nil {
		return 0, nil, nil
	}
	if len(row) < 8 {
		return 0, nil, fmt.Errorf("%w: configuration of %d bytes", errRow, len(row))
	}
	return be64(row), bytes.Clone(row[8:]), nil
}

// StreamHead is a stream and its last event.
type StreamHead struct {
	Name     string
	Revision event.Revision
	Position event.Position
}

// Streams returns one page of the streams whose names have a prefix, in byte order. The page starts after the given
// name, and the limit is its maximum size. The boolean result reports whether further streams match.
func (v *View) Streams(prefix, after string, limit int) (list []StreamHead, more bool, err error) {
	it := v.state.Scan(v.core.tables.streams, firstAfter(prefix, after), prefixEnd(prefix), false)
	defer it.Close()
	for it.Next() {
		if len(list) >= limit {
			return list, true, nil
		}
		h := StreamHead{Name: string(it.Key())}
		if h.Revision, h.Position, _, err = decodeHead(it.Value()); err != nil {
			return nil, false, fmt.Errorf("read stream %q: %w", h.Name, err)
		}
		list = append(list, h)
	}
	if err := it.Err(); err != nil {
		return nil, false, fmt.Errorf("read streams: %w", err)
	}
	return list, false, nil
}

// Stream returns a stream, or *event.Error not_found.
func (v *View) Stream(name string) (StreamHead, error) {
	row, err := v.state.Get(v.core.tables.streams, []byte(name))
	if err != nil {
		return StreamHead{}, fmt.Errorf("read stream %q: %w", name, err)
	}
	if row == nil {
		return StreamHead{}, event.Errorf(event.CodeNotFound, "stream %q does not exist", name)
	}
	h := StreamHead{Name: name}
	if h.Revision, h.Position, _, err = decodeHead(row); err != nil {
		return StreamHead{}, fmt.Errorf("read stream %q: %w", name, err)
	}
	return h, nil
}

// firstAfter returns the key at which to start a scan for names with a prefix. The scan then skips all names up to and
// including the given name.
func firstAfter(prefix, after string) []byte {
	if after >= prefix && after != "" {
		return append([]byte(after), 0)
	}
	return []byte(prefix)
}

// prefixEnd returns the first key after all keys that begin with prefix, nil if there is none.
func prefixEnd(prefix string) []byte {
	end := []byte(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xff {
		end = end[:len(end)-1]
	}
	if len(end) == 0 {
		return nil
	}
	end[len(end)-1]++
	return end
}

// IdleSessions returns client sessions that were last used before the given time, for ExpireSessionsCommit. It returns
// at most the given number of sessions. It skips named sessions (producers), which never expire.
func (v *View) IdleSessions(before int64, limit int) ([]IdleSession, error) {
	it := v.state.Scan(v.core.tables.sessions, nil, nil, false)
	defer it.Close()
	var list []IdleSession
	for len(list) < limit && it.Next() {
		s, _, err := decodeSessionHead(be64(it.Key()), it.Value())
		if err != nil {
			return nil, err
		}
		if s.producer == "" && s.used < before {
			list = append(list, IdleSession{ID: s.id, Used: s.used})
		}
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read sessions: %w", err)
	}
	return list, nil
}

// Producer describes a named client session, which stores the progress of an import.
type Producer struct {
	Name string
	Last uint64 // sequence number of the last executed commit, or 0 if there is none
	// Used is the stamp of the producer's last commit, or else of its creation, in nanoseconds since 1970.
	Used int64
}

// Producers returns one page of the named client sessions whose names have a prefix, in byte order. The page starts
// after the given name, and the limit is its maximum size. The boolean result reports whether further sessions match.
func (v *View) Producers(prefix, after string, limit int) (list []Producer, more bool, err error) {
	it := v.state.Scan(v.core.tables.producers, firstAfter(prefix, after), prefixEnd(prefix), false)
	defer it.Close()
	for it.Next() {
		if len(list) >= limit {
			return list, true, nil
		}
		p, err := v.producer(string(it.Key()), it.Value())
		if err != nil {
			return nil, false, err
		}
		list = append(list, p)
	}
	if err := it.Err(); err != nil {
		return nil, false, fmt.Errorf("read producers: %w", err)
	}
	return list, false, nil
}

// producer reads the details of a named client session, given its name and its encoded session id.
func (v *View) producer(name string, id []byte) (Producer, error) {
	row, err := v.state.Get(v.core.tables.sessions, id)
	if err != nil {
		return Producer{}, fmt.Errorf("read producer %q: %w", name, err)
	}
	if row == nil || len(id) != 8 {
		return Producer{}, fmt.Errorf("%w: producer %q has no session", store.ErrCorrupt, name)
	}
	s, _, err := decodeSessionHead(be64(id), row)
	return Producer{Name: name, Last: s.last, Used: s.used}, err
}

// producerOf returns the name of a client session, or "" if it has no name. The boolean result reports whether the
// session exists in the view.
func (v *View) producerOf(session uint64) (name string, found bool, err error) {
	row, err := v.state.Get(v.core.tables.sessions, be8(session))
	if row == nil || err != nil {
		return "", false, err
	}
	s, _, err := decodeSessionHead(session, row)
	return s.producer, err == nil, err
}

// Get returns the value of a key of a state machine, nil if it is absent.
func (v *View) Get(machine string, key []byte) ([]byte, error) {
	return v.state.Get(v.core.tables.of(machine), key)
}

// Scan iterates over a state machine's keys in [lo, hi). A nil bound means no limit.
func (v *View) Scan(machine string, lo, hi []byte, reverse bool) *store.Iterator {
	return v.state.Scan(v.core.tables.of(machine), lo, hi, reverse)
}
