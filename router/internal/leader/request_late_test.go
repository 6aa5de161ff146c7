package leader

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/rows"
)

func TestAHandlersLateResponseAnswersARequestWithoutAKey(t *testing.T) {
	t.Parallel()
	for want, s := range map[string]*stage{"answered[3]": newLinkedStage(t), "expired[]": newStageAt(t, feature.Calls-1)} {
		s.subscribe("clerks", patientClerks())
		c := s.join("clerks", "c", 10)
		p := s.ask("q", time.Minute)
		s.pass(2 * time.Minute)
		s.answered(p, "expired[]")
		c.charges(p, new(int))
		s.run()
		s.answered(p, want)
	}
}

func TestTheKeyOfAGatherCrossesALink(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	s.carrierTo(shared, siteA, 10)
	op := ask("q", "key", "", time.Hour)
	op.GetSendRequest().Gather = 2
	s.Must(op)
	s.run()
	claim := &edriv1.ClaimRequest{Subscription: shared, Request: 1, Cluster: siteA[:]}
	got := s.Must(&edriv1.Op{Op: &edriv1.Op_ClaimRequest{ClaimRequest: claim}}).GetRequestClaimed().GetCall()
	if want := forward.Call(s.request(1).Call, time.Hour); got != want {
		t.Errorf("the link gets the call %q, want %q", got, want)
	}
	s.Must(response(1, "a"))
	s.answered(1, "open[2]")
	s.Must(response(1, "b"))
	s.answered(1, "answered[2 3]")
	s.pass(2 * time.Hour)
	if n := s.rows(rows.KindCall); n != 0 {
		t.Errorf("%d rows of calls stay", n)
	}
}

func TestAFailingObserverOnlyDelaysALink(t *testing.T) {
	t.Parallel()
	for timeout, delay := range map[time.Duration]time.Duration{time.Hour: localRetryWait, 6 * time.Second: 3 * time.Second} {
		s := newLinkedStage(t, shared)
		s.subscribe("clerks", patientClerks())
		link, clerk := s.carrierTo(shared, siteA, 10), s.join("clerks", "c", 1)
		p := s.ask("1", timeout)
		clerk.says(p, edriv1.Settle_NAK)
		s.wait(delay - time.Second)
		link.gets("")
		s.wait(time.Second + postponeTime + 2*leaseTick)
		link.gets("1")
		link.claims(p, "")
	}
}

func TestALinkLooksForALateResponseWhileTheOutcomeIsKnown(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	link := s.carrierTo(shared, siteA, 10)
	p := s.ask("1", time.Second)
	link.gets("1")
	link.claims(p, "")
	s.wait(time.Second + leaseTick)
	for range 3 {
		link.givesBack(p)
		link.gets("")
		s.wait(minLateCheck + 2*leaseTick)
		link.gets("1")
	}
	link.givesBack(p)
	s.pass(requests.OutcomeKept)
	s.wait(time.Second)
	if len(s.d.subs.queues[shared].open) != 0 {
		t.Errorf("the link keeps a forgotten request: %s", s.dump())
	}
}
