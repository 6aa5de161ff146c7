package leader

import (
	"testing"

	"github.com/edri-io/edri/core"
)

// readAheadStage has delivered the first of four events, and has read the other three ahead.
func readAheadStage(t *testing.T) (*stage, *seat) {
	s := newStage(t)
	s.subscribe("s", leasing())
	s.append("a", "a", "a", "a")
	s.run()
	m := s.join("s", "m", 1)
	s.run()
	m.gets("1")
	if got := len(s.d.subs.queues["s"].ahead); got != 3 {
		t.Fatalf("%d events were read ahead, want 3", got)
	}
	return s, m
}

func TestAnEventThatIsPurgedAfterItWasReadAheadIsNotDelivered(t *testing.T) {
	t.Parallel()
	s, m := readAheadStage(t)
	s.Apply(core.PurgeCommit("tests", 3, 2, 0))
	m.credits(2)
	s.run()
	m.gets("3 4")
}

func TestNewEventsFollowTheEventsThatWereReadAhead(t *testing.T) {
	t.Parallel()
	s, m := readAheadStage(t)
	s.append("a")
	s.run()
	m.credits(10)
	s.run()
	m.gets("2 3 4 5")
}
