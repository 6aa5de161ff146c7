package leader

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

func TestOnlyARequestThatKeepsItsEffectIDFollowsAMovedHandler(t *testing.T) {
	t.Parallel()
	for name, move := range map[string]*edriv1.Op{"deleted": remove("clerks"), "changed": update("clerks", of("other"))} {
		t.Run(name, func(t *testing.T) {
			s := newStageAt(t, feature.SharedRequestIDs)
			s.link(shared)
			s.Must(pauseOf(shared, true, "")) // so the link has not passed the requests when the handler moves
			s.subscribe("clerks", of("test"))
			clerk := s.join("clerks", "c", 10)
			plain, call := s.ask("plain", time.Minute), s.attemptWithin(ids.Hash{1}, time.Minute)
			clerk.gets(plain.String() + " " + call.String())
			s.Must(move)
			s.run()
			later := s.ask("later", time.Minute)
			s.Must(pauseOf(shared, false, ""))
			s.run()
			s.carrierTo(shared, siteA, 10).gets(call.String() + " " + later.String())
			if s.pass(routerop.MaxTimeout); s.rows(rows.KindFormer) != 0 {
				t.Error("the former filter outlasts all requests")
			}
		})
	}
}

func TestARequestIsForwardedIfADeletedSubscriptionWasNotItsHandler(t *testing.T) {
	t.Parallel()
	elsewhere := of("test")
	elsewhere.Stream = "elsewhere"
	s := newStageAt(t, feature.SharedRequestIDs)
	s.link(shared)
	s.Must(pauseOf(shared, true, ""))
	s.subscribe("elsewhere", elsewhere)
	s.subscribe("audit", patientClerks())
	p := s.ask("plain", time.Minute)
	s.Must(remove("elsewhere"))
	s.Must(remove("audit"))
	s.Must(pauseOf(shared, false, ""))
	s.run()
	s.carrierTo(shared, siteA, 10).gets(p.String())
}
