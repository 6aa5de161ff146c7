package router

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/ids"
)

// countedAttempts returns a stage with a new leader, and with n attempts of one call whose effect ids are counted.
func countedAttempts(t *testing.T, n int) *stage {
	t.Parallel()
	s := newStage(t)
	s.countIDs(s.subscribe("clerks", patientClerks()))
	for range n {
		s.attemptWithin(ids.Hash{1}, time.Minute)
	}
	s.elect()
	return s
}

func TestAttemptsComeOneAtATimeWhileIDsAreCounted(t *testing.T) {
	s := countedAttempts(t, 2)
	warnings := s.countLogged("has a new effect id")
	c := s.join("clerks", "c", 10)
	s.wait(adoptionTime + leaseTick)
	c.gets("1")
	c.says(1, edriv1.Settle_NAK)
	s.wait(asideTime + leaseTick)
	c.gets("2")
	if got := warnings(); got != 1 {
		t.Errorf("got %d warnings of a new effect id, want 1", got)
	}
}

func TestACallKeepsItsIDWhenIDsBecomeHashed(t *testing.T) {
	s := countedAttempts(t, 1)
	c := s.join("clerks", "c", 10)
	s.wait(adoptionTime + leaseTick)
	want := c.key(1)
	c.acks(1)
	if got, other := c.key(s.attempt(ids.Hash{1})), c.key(s.attempt(ids.Hash{2})); got != want || isHashed(want) || !isHashed(other) {
		t.Errorf("got %s, want %s; a new call has %s", got, want, other)
	}
}
