package router

import (
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/ids"
)

// afterAnOlderMember returns the only member of a subscription whose ids are still counted.
func afterAnOlderMember(s *stage) *seat {
	s.subscribe("clerks", patientClerks())
	older := s.joinOlder("clerks", 0)
	s.run()
	older.m.Leave(true)
	return s.join("clerks", "c", 10)
}

func TestAttemptsComeOneAtATimeWhileIDsAreCounted(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
	c := afterAnOlderMember(s)
	s.attempt(ids.Hash{1})
	s.attempt(ids.Hash{1})
	c.gets("1")
}

func TestACallKeepsItsIDWhenIDsBecomeHashed(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
	c := afterAnOlderMember(s)
	first := s.attempt(ids.Hash{1})
	want := c.key(first)
	c.acks(first)
	s.pass(countedFor + time.Minute)
	s.run()
	if got, other := c.key(s.attempt(ids.Hash{1})), c.key(s.attempt(ids.Hash{2})); got != want || !isHashed(other) {
		t.Errorf("got %s, want %s; a new call has %s", got, want, other)
	}
}
