package router

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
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

// Beside a handler that does not name the type, a link is one more subscription.
func TestALinkBesideAHandlerByPrefixIsLikeASecondHandler(t *testing.T) {
	t.Parallel()
	for _, linked := range []bool{false, true} {
		s, byPrefix := newLinkedStage(t), &edriv1.SubscriptionConfig{Filter: `{"all":[{"prefix":{"type":"te"}},{"exact":{"edrikind":"request"}}]}`}
		if linked {
			s.Must(createLinked(shared, byPrefix))
		} else {
			s.subscribe(shared, byPrefix)
		}
		s.subscribe("clerks", byPrefix)
		second, first := s.carrierTo(shared, siteA, 1), s.join("clerks", "c", 5)
		both, one := s.ask("both", time.Minute), s.ask("one", time.Minute)
		first.gets("1 2")
		second.gets("1")
		for _, p := range []uint64{uint64(both), uint64(one)} {
			s.Must(&edriv1.Op{Op: &edriv1.Op_Respond{Respond: &edriv1.Respond{Request: p, Event: wireEvent(fmt.Sprint("r", p), event.KindResponse)}}})
		}
		if linked {
			second.claims(both, "already_answered") // so the other cluster never begins it
		}
		second.credits(1)
		s.run()
		second.gets("") // an answered request goes to nobody
	}
}
