package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/store"
)

func (c *State) openSession(principal []byte) (opResult, error) {
	if c.sessions.count >= MaxSessions {
		return opResult{}, tooMany("sessions", c.sessions.count, MaxSessions)
	}
	s := &session{id: c.nextIncarnation(), owner: string(principal), used: c.meta.Stamp}
	c.sessions.add(s)
	c.sessions.touch(s)
	return opResult{kind: resultSessionOpened, session: s.id}, nil
}

func tooMany(what string, n, most int) error {
	err := event.Errorf(event.CodeQuotaExceeded, "%d %s are open, the most there may be", n, what)
	err.Size, err.Max = int64(n), int64(most)
	return err
}

func (c *State) tooManyProducers(n int) error {
	if c.meta.Feature < feature.DeleteProducers {
		return tooMany("producers", n, MaxProducers)
	}
	err := event.Errorf(event.CodeQuotaExceeded,
		"the cluster remembers the names of %d producers, the most there may be: 'edri producers rm' deletes those of imports that have ended", n)
	err.Size, err.Max = int64(n), MaxProducers
	return err
}

func (c *State) openProducer(body []byte) (opResult, error) {
	name, err := decodeProducer(body)
	if err != nil {
		return opResult{}, fmt.Errorf("%w: open_producer: %w", ErrUndecodable, err)
	}
	s, err := c.producer(name)
	if err != nil {
		return opResult{}, err
	}
	if s == nil {
		if n := c.sessions.producers(); n >= MaxProducers {
			return opResult{}, c.tooManyProducers(n)
		}
		s = &session{id: c.nextIncarnation(), producer: string(name), used: c.meta.Stamp}
		c.sessions.add(s)
		c.sessions.touch(s)
		c.put(c.tables.producers, []byte(s.producer), be8(s.id))
		return opResult{kind: resultProducerOpened, session: s.id}, nil
	}
	return opResult{kind: resultProducerOpened, session: s.id, last: s.last}, nil
}

// producer returns the client session with the given name, or nil. A named session is called a producer.
func (c *State) producer(name []byte) (*session, error) {
	row, err := c.tx.Get(c.tables.producers, name)
	if err != nil {
		return nil, fmt.Errorf("read producer %q: %w", name, err)
	}
	if row == nil {
		return nil, nil
	}
	if len(row) != 8 || c.sessions.byID[be64(row)] == nil {
		return nil, fmt.Errorf("%w: producer %q has no session", store.ErrCorrupt, name)
	}
	return c.sessions.byID[be64(row)], nil
}

// deleteProducer ends a named client session (a producer). A client that still uses the session gets session_expired.
// Opening the name again creates a new session, whose sequence numbers start at 1.
func (c *State) deleteProducer(body []byte) error {
	name, err := decodeProducer(body)
	if err != nil {
		return fmt.Errorf("%w: delete_producer: %w", ErrUndecodable, err)
	}
	s, err := c.producer(name)
	switch {
	case err != nil:
		return err
	case s == nil:
		return event.Errorf(event.CodeNotFound, "producer %q does not exist", name)
	}
	c.sessions.remove(s)
	c.delete(c.tables.producers, name)
	return (&Tx{core: c}).AuditAct(Act{Done: "deleted", Kind: "producer", Name: string(name)})
}

func (c *State) closeSession(s *session) (opResult, error) {
	if s == nil {
		return opResult{}, fmt.Errorf("%w: close_session without a session", ErrUndecodable)
	}
	if s.producer != "" {
		return opResult{}, event.Errorf(event.CodeInvalid, "session %d belongs to a producer and does not close", s.id)
	}
	c.sessions.remove(s)
	return opResult{}, nil
}
