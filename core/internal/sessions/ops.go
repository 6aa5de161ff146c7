package sessions

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// Open executes open_session.
func (t *Table) Open(meta *rows.Meta, principal []byte) (codec.OpResult, error) {
	if t.count >= MaxSessions {
		return codec.OpResult{}, tooMany("sessions", t.count, MaxSessions)
	}
	s := &Session{id: rows.NextIncarnation(meta), owner: string(principal), used: meta.Stamp}
	t.add(s)
	t.touch(s)
	return codec.OpResult{Kind: codec.ResultSessionOpened, Session: s.id}, nil
}

func tooMany(what string, n, most int) error {
	err := event.Errorf(event.CodeQuotaExceeded, "%d %s are open, the most there may be", n, what)
	err.Size, err.Max = int64(n), int64(most)
	return err
}

func tooManyProducers(meta *rows.Meta, n int) error {
	if meta.Feature < feature.DeleteProducers {
		return tooMany("producers", n, MaxProducers)
	}
	err := event.Errorf(event.CodeQuotaExceeded,
		"the cluster remembers the names of %d producers, the most there may be: 'edri producers rm' deletes those of imports that have ended", n)
	err.Size, err.Max = int64(n), MaxProducers
	return err
}

// OpenProducer executes open_producer, which creates a named session or returns the existing one.
func (t *Table) OpenProducer(meta *rows.Meta, body []byte) (codec.OpResult, error) {
	name, err := codec.DecodeProducer(body)
	if err != nil {
		return codec.OpResult{}, fmt.Errorf("%w: open_producer: %w", codec.ErrUndecodable, err)
	}
	s, err := t.producer(name)
	if err != nil {
		return codec.OpResult{}, err
	}
	if s == nil {
		if n := t.producers(); n >= MaxProducers {
			return codec.OpResult{}, tooManyProducers(meta, n)
		}
		s = &Session{id: rows.NextIncarnation(meta), producer: string(name), used: meta.Stamp}
		t.add(s)
		t.touch(s)
		t.names.Put([]byte(s.producer), rows.BE8(s.id))
		return codec.OpResult{Kind: codec.ResultProducerOpened, Session: s.id}, nil
	}
	return codec.OpResult{Kind: codec.ResultProducerOpened, Session: s.id, Last: s.last}, nil
}

// producer returns the client session with the given name, or nil. A named session is called a producer.
func (t *Table) producer(name []byte) (*Session, error) {
	row, err := t.names.Get(name)
	if err != nil {
		return nil, fmt.Errorf("read producer %q: %w", name, err)
	}
	if row == nil {
		return nil, nil
	}
	if len(row) != 8 || t.byID[rows.Uint64(row)] == nil {
		return nil, fmt.Errorf("%w: producer %q has no session", store.ErrCorrupt, name)
	}
	return t.byID[rows.Uint64(row)], nil
}

// DeleteProducer ends a named client session (a producer). A client that still uses the session gets session_expired.
// Opening the name again creates a new session, whose sequence numbers start at 1.
func (t *Table) DeleteProducer(name []byte) error {
	s, err := t.producer(name)
	switch {
	case err != nil:
		return err
	case s == nil:
		return event.Errorf(event.CodeNotFound, "producer %q does not exist", name)
	}
	t.remove(s)
	t.names.Delete(name)
	return nil
}

// Close executes close_session.
func (t *Table) Close(s *Session) (codec.OpResult, error) {
	if s == nil {
		return codec.OpResult{}, fmt.Errorf("%w: close_session without a session", codec.ErrUndecodable)
	}
	if s.producer != "" {
		return codec.OpResult{}, event.Errorf(event.CodeInvalid, "session %d belongs to a producer and does not close", s.id)
	}
	t.remove(s)
	return codec.OpResult{}, nil
}

// Expire executes expire_sessions.
func (t *Table) Expire(list []byte) error {
	r := wire.ReadRow(list)
	for r.More() {
		id, used := r.Uvarint(), r.Uvarint()
		if s := t.byID[id]; s != nil && s.producer == "" && s.used == int64(used) {
			t.remove(s)
		}
	}
	return r.Done(codec.ErrUndecodable, "expire_sessions")
}
