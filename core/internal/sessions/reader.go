package sessions

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/store"
)

// Reader reads sessions from a snapshot of the state.
type Reader struct {
	state               *store.View
	sessions, producers store.Table
}

// NewReader returns a reader of the given snapshot.
func NewReader(state *store.View, t *rows.Tables) Reader {
	return Reader{state, t.Sessions, t.Producers}
}

// IdleSession identifies a client session that the leader has found idle, and wants to expire.
type IdleSession struct {
	ID   uint64
	Used int64 // stamp of its last use, in nanoseconds since 1970
}

// IdleSessions returns client sessions that were last used before the given time, for expire_sessions. It returns
// at most the given number of sessions. It skips named sessions (producers), which never expire.
func (r *Reader) IdleSessions(before int64, limit int) ([]IdleSession, error) {
	it := r.state.Scan(r.sessions, nil, nil, false)
	defer it.Close()
	var list []IdleSession
	for len(list) < limit && it.Next() {
		s, _, err := decodeSessionHead(rows.Uint64(it.Key()), it.Value())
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
func (r *Reader) Producers(prefix, after string, limit int) (list []Producer, more bool, err error) {
	it := r.state.Scan(r.producers, rows.FirstAfter(prefix, after), rows.PrefixEnd(prefix), false)
	defer it.Close()
	for it.Next() {
		if len(list) >= limit {
			return list, true, nil
		}
		p, err := r.producer(string(it.Key()), it.Value())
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
func (r *Reader) producer(name string, id []byte) (Producer, error) {
	row, err := r.state.Get(r.sessions, id)
	if err != nil {
		return Producer{}, fmt.Errorf("read producer %q: %w", name, err)
	}
	if row == nil || len(id) != 8 {
		return Producer{}, fmt.Errorf("%w: producer %q has no session", store.ErrCorrupt, name)
	}
	s, _, err := decodeSessionHead(rows.Uint64(id), row)
	return Producer{Name: name, Last: s.last, Used: s.used}, err
}

// ProducerOf returns the name of a client session, or "" if it has no name. The boolean result reports whether the
// session exists in the view.
func (r *Reader) ProducerOf(session uint64) (name string, found bool, err error) {
	row, err := r.state.Get(r.sessions, rows.BE8(session))
	if row == nil || err != nil {
		return "", false, err
	}
	s, _, err := decodeSessionHead(session, row)
	return s.producer, err == nil, err
}
