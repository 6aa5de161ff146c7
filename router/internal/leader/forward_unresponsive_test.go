package leader

import (
	"fmt"
	"testing"
	"time"
)

func TestRequestsAvoidALinkedClusterThatStoppedAnswering(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	a, b := s.carrierTo(shared, siteA, 100), s.carrierTo(shared, siteB, 100)
	sent := 0
	// expect makes four requests, and checks how many go to site B.
	expect := func(when string, answers bool, want int) {
		t.Helper()
		got := 0
		for range 4 {
			sent++
			p := s.ask(fmt.Sprint("q", sent), time.Second)
			if _, ok := b.held[p]; !ok {
				a.acks(p)
				continue
			}
			got++
			if b.claims(p, ""); answers {
				b.acks(p)
			}
		}
		if got != want {
			t.Errorf("%s: site B got %d requests, want %d", when, got, want)
		}
	}
	expect("at first", false, 2)
	s.wait(time.Duration(avoidAfter))
	expect("while it is silent", false, 0)
	s.wait(time.Duration(avoidFor))
	expect("in a failed test", false, 1)
	s.wait(time.Duration(avoidFor))
	expect("when it answers again", true, 2)
	expect("when it stops again", false, 2)
	s.wait(time.Duration(avoidAfter))
	a.m.Leave(true)
	expect("as the only site", false, 4)
}
