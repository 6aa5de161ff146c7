package leader

import (
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
)

// pushStage has a budget of 12 requests, and two pushes with 20 events each.
func pushStage(t *testing.T) *stage {
	s := newStage(t)
	s.d.pushMemory.budget = 12 * requestBytes
	config := leasing()
	config.Target = &edriv1.SubscriptionTarget{Push: "http://receiver.test/"}
	s.subscribe("s", config)
	s.subscribe("other", config)
	s.append(slices.Repeat([]string{"a"}, 20)...)
	return s
}

func TestAPushGetsAsMuchMemoryAsItsNodeHasFree(t *testing.T) {
	t.Parallel()
	s := pushStage(t)
	m := s.join("s", "n1", 64)
	s.run()
	m.gets("1 2 3 4 5 6")
	m.credits(1)
	m.acks(1)
	s.run()
	m.gets("7")
	beside, elsewhere := s.join("other", "n1", 64), s.join("s", "n2", 64)
	s.run()
	beside.gets("1 2 3 4")
	elsewhere.gets("8 9 10 11 12 13")
}

func TestEachEndOfALeaseFreesItsMemory(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*stage, *seat){
		"ack":       func(_ *stage, m *seat) { m.acks(1) },
		"nak":       func(_ *stage, m *seat) { m.says(1, edriv1.Settle_NAK) },
		"give back": func(_ *stage, m *seat) { m.m.GiveBack(m.holds()) },
		"timeout":   func(s *stage, _ *seat) { s.wait(11 * time.Second) },
		"leave":     func(_ *stage, m *seat) { m.m.Leave(true) },
		"crash":     func(_ *stage, m *seat) { m.m.Leave(false) },
		"seek":      func(s *stage, _ *seat) { s.Must(seekTo("s", atFirst())) },
		"delete": func(s *stage, m *seat) {
			s.Must(remove("s"))
			s.run()
			m.m.Leave(false)
		},
	} {
		s := pushStage(t)
		m := s.join("s", "n1", 1)
		s.run()
		m.gets("1")
		before := s.d.pushMemory.used["n1"]
		end(s, m)
		s.run()
		if used := s.d.pushMemory.used; before == 0 || len(used) > 0 {
			t.Errorf("%s: the node used %d bytes, and then %v", name, before, used)
		}
	}
}

func TestAResumedLeaseUsesAsMuchMemoryAsBefore(t *testing.T) {
	t.Parallel()
	for name, interrupt := range map[string]func(*stage, *seat){
		"second connection": func(*stage, *seat) {},
		"broken connection": func(_ *stage, m *seat) { m.m.Leave(false) },
		"election":          func(s *stage, _ *seat) { s.elect() },
	} {
		for _, hasRows := range []bool{false, true} {
			s := pushStage(t)
			m := s.join("s", "n1", 3)
			s.run()
			if hasRows {
				m.acks(1)
				s.run()
			}
			want := s.d.pushMemory.used["n1"]
			interrupt(s, m)
			s.rejoin(m, "s", 0)
			s.run()
			if got := s.d.pushMemory.used["n1"]; got != want || got == 0 {
				t.Errorf("%s, pending rows %v: the node uses %d bytes, want %d", name, hasRows, got, want)
			}
		}
	}
}
