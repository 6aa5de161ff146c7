package leader

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/forward"
)

func TestAProgramMayHaveTheNameOfALinksSubscription(t *testing.T) {
	t.Parallel()
	for _, name := range []string{forward.Ask("hub"), shared} {
		s := newStage(t)
		s.subscribe(name, of("test"))
		s.link()
		c := s.join(name, forward.Member(siteA, "n1"), 1)
		p := s.ask("q", time.Minute)
		c.gets("1")
		c.claims(p, "invalid")
		for _, ensure := range []bool{false, true} {
			op := createLinked(name, of("other"))
			if op.GetCreateSubscription().Ensure = ensure; code(s.Do(op)) != "invalid" {
				t.Errorf("a link has taken %s, with ensure %v", name, ensure)
			}
		}
		program := s.join(name, "program", 1)
		s.ask("next", time.Minute)
		program.gets("2")
	}
}

func TestALinksSubscriptionKeepsItsMark(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	op := create(shared, of("test"), atFirst())
	if op.GetCreateSubscription().Ensure = true; code(s.Do(op)) != "exists" {
		t.Error("a program has taken a link's subscription")
	}
	s.Must(update(shared, of("test")))
	for _, paused := range []bool{true, false} {
		s.Must(&edriv1.Op{Op: &edriv1.Op_PauseSubscription{PauseSubscription: &edriv1.PauseSubscription{Name: shared, Paused: paused}}})
	}
	s.elect()
	program := s.join(shared, "program", 1)
	a := s.carrierTo(shared, siteA, 1)
	p := s.ask("q", time.Minute)
	s.wait(adoptionTime + leaseTick)
	program.gets("")
	a.gets("1")
	a.claims(p, "")
}
