package sessions

import (
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/core/internal/rows"
)

// Table holds all open client sessions in memory. Write stores their changed rows once for each
// batch of Raft entries.
type Table struct {
	sessions, names rows.Table // the tables "sessions" and "producers"
	scratch         []byte

	byID  map[uint64]*Session
	count int        // number of sessions that have no name
	dirty []*Session // changed since the last Write
}

// Load reads all sessions into memory.
func Load(sessions, producers rows.Table) (*Table, error) {
	t := &Table{sessions: sessions, names: producers, byID: map[uint64]*Session{}}
	it := sessions.Scan(nil, nil, false)
	defer it.Close()
	for it.Next() {
		if len(it.Key()) != 8 {
			return nil, fmt.Errorf("%w: a session's key has %d bytes", rows.ErrCorrupt, len(it.Key()))
		}
		s, err := decodeSession(rows.Uint64(it.Key()), it.Value())
		if err != nil {
			return nil, err
		}
		t.add(s)
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read sessions: %w", err)
	}
	return t, nil
}

// Write stores the rows of the changed sessions.
func (t *Table) Write() {
	for _, s := range t.dirty {
		s.dirty = false
		if s.closed {
			t.sessions.DeleteUnhashed(rows.BE8(s.id))
		} else {
			t.scratch = s.appendRow(t.scratch[:0])
			t.sessions.PutUnhashed(rows.BE8(s.id), t.scratch)
		}
	}
	clear(t.dirty)
	t.dirty = t.dirty[:0]
}

// DropResults drops the stored results for which the callback returns true. A client that retries such a commit gets
// the error outcome_unknown, as for any result that is no longer kept.
func (t *Table) DropResults(drop func(result []byte) bool) {
	for _, id := range slices.Sorted(maps.Keys(t.byID)) {
		if s := t.byID[id]; s.dropIf(drop) {
			t.touch(s)
		}
	}
}

// KeepOnlyProducers ends all sessions that have no name. It returns their number, and the number of producers.
func (t *Table) KeepOnlyProducers() (ended, producers int) {
	for _, s := range t.byID {
		if s.producer == "" {
			t.remove(s)
			ended++
		}
	}
	return ended, len(t.byID)
}

func (t *Table) producers() int { return len(t.byID) - t.count }

func (t *Table) add(s *Session) {
	t.byID[s.id] = s
	if s.producer == "" {
		t.count++
	}
}

// remove closes a session. The next Write deletes its row.
func (t *Table) remove(s *Session) {
	delete(t.byID, s.id)
	if s.producer == "" {
		t.count--
	}
	s.closed = true
	t.touch(s)
}

// touch marks a session as changed.
func (t *Table) touch(s *Session) {
	if !s.dirty {
		s.dirty = true
		t.dirty = append(t.dirty, s)
	}
}
