package leader

import "testing"

// The clock of these tests stands still, so a delivery shows that the new leader has not waited.
func TestANewLeaderWaitsOnlyForEventsThatMayBeOut(t *testing.T) {
	t.Parallel()
	begin := func(t *testing.T) (*stage, *seat) {
		s := newStage(t)
		s.subscribe("s", leasing())
		s.append("a", "a")
		m := s.join("s", "m", 5)
		s.run()
		m.gets("1 2")
		m.acks(1)
		return s, m
	}
	t.Run("all are settled", func(t *testing.T) {
		s, m := begin(t)
		m.acks(2)
		s.append("other") // the cursor stays before this event
		s.elect()
		m = s.join("s", "m", 5)
		s.append("a")
		s.run()
		m.gets("4")
	})
	t.Run("the member is back with its event", func(t *testing.T) {
		s, m := begin(t)
		s.elect()
		other := s.join("s", "other", 5)
		s.append("a")
		s.run()
		other.gets("")
		s.rejoin(m, "s", 0)
		s.run()
		other.gets("3")
		m.loses("")
		m.acks(2)
	})
	t.Run("an event without a row may be out", func(t *testing.T) {
		s, m := begin(t)
		m.acks(2)
		s.append("a")
		s.run()
		m.gets("3")
		s.elect()
		other := s.join("s", "other", 5)
		s.append("a")
		s.wait(adoptionTime - leaseTick)
		other.gets("")
		s.rejoin(m, "s", 0)
		s.run()
		other.gets("4")
		m.acks(3)
	})
}
