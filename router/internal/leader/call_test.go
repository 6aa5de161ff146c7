package leader

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// attempt brings one more attempt of a call from another cluster. All attempts have the same event.
func (s *stage) attempt(hash ids.Hash) event.Position {
	s.Helper()
	return s.attemptWithin(hash, 1500*time.Millisecond)
}

func (s *stage) attemptWithin(hash ids.Hash, timeout time.Duration) event.Position {
	s.Helper()
	v := s.Core.View()
	unique := event.Event{ID: v.Journal().Last().String()}
	v.Close()
	op := forwarded("q", siteC)
	op.GetSendRequest().Once.Key = forward.Key(string(routeOf(siteC)), &unique, forward.Call(hash, requests.CallKept))
	op.GetSendRequest().Timeout = int64(timeout)
	p := s.Must(op).GetRequestSent().GetPosition()
	s.run()
	return event.Position(p)
}

func (s *stage) request(p event.Position) views.Request {
	s.Helper()
	v := s.Core.View()
	defer v.Close()
	r, _, err := views.RequestOf(v, p)
	if err != nil {
		s.Fatalf("read request: %v", err)
	}
	return r
}

// charges proposes an acknowledgement with an effect and a response. It counts the commits that succeed.
func (c *seat) charges(p event.Position, count *int) {
	c.Helper()
	c.settle(c.settlement(p, edriv1.Settle_ACK), func(code string) {
		if code == "" {
			*count++
		}
	}, add(fmt.Sprint("charged ", p)), response(uint64(p), fmt.Sprint("r", p)))
}

func problem(request event.Position) *edriv1.Op {
	op := response(uint64(request), fmt.Sprint("problem ", request))
	op.GetRespond().Event.Attributes["datacontenttype"] = &edriv1.CloudEvent_CloudEventAttributeValue{
		Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: "application/problem+json"},
	}
	return op
}

func patientClerks() *edriv1.SubscriptionConfig {
	return &edriv1.SubscriptionConfig{Filter: `{"all":[{"prefix":{"type":"te"}},{"exact":{"edrikind":"request"}}]}`, AckWait: int64(time.Hour)}
}

func TestACallHasOneEffectWhicheverAttemptsAreAnswered(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := newLinkedStage(t)
		s.subscribe("clerks", patientClerks())
		c := s.join("clerks", "c", 100)
		var working []event.Position
		for len(working) < 3 {
			p := s.attempt(ids.Hash{1})
			if got := s.request(p).Call; got != (ids.Hash{1}) {
				t.Errorf("seed %d: attempt %d has the hash %s", seed, p, got)
			}
			if random.IntN(3) == 0 {
				s.settle(c.settlement(p, edriv1.Settle_ACK), func(string) {}, problem(p))
				s.run()
				continue
			}
			working = append(working, p)
			s.pass(time.Duration(random.IntN(3)) * time.Second)
		}
		if seed%2 == 0 { // so late that the requests are forgotten
			s.pass(time.Minute)
			s.pass(48 * time.Hour)
		}
		charged := 0
		for _, i := range random.Perm(3)[:2] {
			c.charges(working[i], &charged)
		}
		s.commit()
		s.run()
		delivered := len(c.events)
		s.expectResponse(s.attempt(ids.Hash{1}), "test")
		if open := len(s.d.subs.queues["clerks"].open); charged != 1 || len(c.events) != delivered || open != 0 {
			t.Errorf("seed %d: %d charges, deliveries %v, %d of them unfinished", seed, charged, c.events, open)
		}
		s.expectResponse(s.attempt(ids.Hash{2}), "open")
		for range 3 {
			s.pass(requests.CallKept)
		}
		if n := s.rows(rows.KindCall) + s.rows(rows.KindCallIndex); n != 0 {
			t.Errorf("seed %d: %d rows of calls stay", seed, n)
		}
	}
}

func TestARepeatedKeyGetsALateResponse(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
	s.Must(ask("q1", "key", "", 0))
	s.pass(2 * time.Minute)
	s.Must(problem(1))
	s.answered(1, "expired[]")
	s.Must(response(1, "late"))
	s.answered(event.Position(s.Must(ask("q2", "key", "", 0)).GetRequestSent().Position), "answered[2]")
}

func TestARepeatedKeyGetsALateRefusal(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]string{feature.Calls: "expired[]", feature.LateProblems: "answered[2]"} {
		s := newStageAt(t, level)
		s.subscribe("clerks", patientClerks())
		clerk := s.join("clerks", "c", 1)
		s.Must(ask("q1", "key", "", 0))
		s.run()
		s.pass(2 * time.Minute)
		clerk.settle(clerk.settlement(1, edriv1.Settle_ACK), func(string) {}, problem(1))
		s.run()
		s.answered(event.Position(s.Must(ask("q2", "key", "", 0)).GetRequestSent().Position), want)
	}
}

func TestTheHashOfAKeyedRequestDependsOnKeyAndData(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
	hash := func(id, key, digest string) ids.Hash {
		s.pass(2 * time.Hour) // the keys are forgotten
		return s.request(event.Position(s.Must(ask(id, key, digest, 0)).GetRequestSent().Position)).Call
	}
	first := hash("1", "key", "70")
	if first != hash("2", "key", "70") || first == hash("3", "key", "80") || first == hash("4", "other", "70") {
		t.Error("only the same key with the same data has the same hash")
	}
}

func TestAllAttemptsGoToTheClusterThatBeganTheCall(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	a := s.carrierTo(shared, siteA, 10)
	first := s.attempt(ids.Hash{1})
	a.gets("1")
	a.claims(first, "")
	b := s.carrierTo(shared, siteB, 10)
	for range 2 {
		p := s.attempt(ids.Hash{1})
		a.gets(p.String())
		a.declines(p)
		b.claims(p, "exists")
		b.gets("")
		s.expectResponse(p, "open")
	}
}

func TestARepeatedKeyDeliversAnExpiredRequestAgain(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]uint64{feature.Floor: 1, feature.ExpiredRepeats: 2} {
		s := newStageAt(t, level)
		s.subscribe("clerks", patientClerks())
		s.Must(ask("q", "key", "", 0))
		s.run()
		s.pass(2 * time.Minute)
		for range 2 {
			if p := s.Must(ask("q", "key", "", 0)).GetRequestSent().Position; p != want {
				t.Fatalf("level %d: the repeat waits for request %d, want %d", level, p, want)
			}
		}
		if level == feature.ExpiredRepeats {
			c := s.join("clerks", "c", 2)
			s.run()
			c.gets("2")
			s.Must(response(2, "r"))
			s.answered(1, "answered[3]")
		}
	}
}

func TestARepeatedKeyDoesNotDeliverARequestWhoseHandlerHasBegunTheWork(t *testing.T) {
	t.Parallel()
	s := newStageAt(t, feature.ExpiredRepeats)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 2)
	s.Must(ask("q", "key", "", 0))
	s.run()
	s.settle(c.settlement(1, edriv1.Settle_ACK), func(string) {}, add("charged"))
	s.run()
	s.pass(2 * time.Minute)
	if p := s.Must(ask("q", "key", "", 0)).GetRequestSent().Position; p != 1 {
		t.Errorf("the repeat waits for request %d, want 1", p)
	}
}

func TestASlowHandlerCommitsItsEffectsOnlyForTheRepeat(t *testing.T) {
	t.Parallel()
	s := newStageAt(t, feature.ExpiredRepeats)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 2)
	s.Must(ask("q", "key", "", 0))
	s.run()
	late := c.settlement(1, edriv1.Settle_ACK)
	s.pass(2 * time.Minute)
	s.Must(ask("q", "key", "", 0))
	s.run()
	var codes []string
	for _, settle := range []*edriv1.Settle{late, c.settlement(2, edriv1.Settle_ACK)} {
		s.settle(settle, func(code string) { codes = append(codes, code) }, add("charged"))
		s.run()
	}
	if len(codes) != 2 || codes[0] != "stale_token" || codes[1] == "stale_token" {
		t.Errorf("got %q, want only the first attempt refused", codes)
	}
}

func TestARepeatedKeyAsksTheClusterThatHadTheExpiredRequest(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	a := s.carrierTo(shared, siteA, 10)
	s.Must(ask("q", "key", "", 0))
	s.run()
	a.claims(1, "")
	s.pass(2 * time.Minute)
	for range 2 {
		if p := s.Must(ask("q", "key", "", 0)).GetRequestSent().Position; p != 2 {
			t.Fatalf("the repeat waits for request %d, want 2", p)
		}
	}
	if r := s.request(2); r.Call != s.request(1).Call || r.Claims.Holder != siteA {
		t.Errorf("the new attempt is %+v", r)
	}
	s.Must(response(2, "r"))
	s.answered(1, "answered[3]")
}

func TestALinkAndASubscriptionByPrefixTakeTurns(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	s.subscribe("clerks", patientClerks())
	link, clerk := s.carrierTo(shared, siteA, 10), s.join("clerks", "c", 2)
	handled, observed, unseen := s.ask("1", time.Minute), s.ask("2", time.Minute), s.ask("3", time.Minute)
	clerk.gets("1 2")
	link.gets("")
	link.claims(handled, "exists")

	s.wait(localFirstWait + 2*leaseTick)
	link.gets("3")
	link.claims(unseen, "")
	clerk.credits(1)
	s.run()
	clerk.gets("")

	charged := 0
	clerk.charges(handled, &charged)
	clerk.acks(observed)
	link.gets("2")
	link.declines(unseen)
	s.wait(postponeTime + 2*leaseTick)
	clerk.gets("3")

	// A former leader may have admitted a claim that this one would refuse.
	s.Must(&edriv1.Op{Op: &edriv1.Op_ClaimRequest{ClaimRequest: &edriv1.ClaimRequest{Subscription: shared, Request: uint64(unseen), Cluster: siteB[:]}}})
	clerk.charges(unseen, &charged)
	s.run()
	if charged != 1 {
		t.Errorf("the clerk has charged %d times, want 1", charged)
	}
}

func TestAMemberGetsOnlyRequestsOfItsStreams(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	public := s.join(shared, forward.WithStreams(forward.Member(siteA, "n1"), "public/"), 10)
	s.expectResponse(s.ask("1", time.Minute), forward.NoResponderType)
	all := s.join(shared, forward.WithStreams(forward.Member(siteB, "n1"), "quest"), 10)
	all.gets(s.ask("2", time.Minute).String())
	public.gets("")
}

func TestAPurgeTakesOldAndFutureResponses(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 10)
	c.says(s.ask("forgotten", time.Minute), edriv1.Settle_PARK) // its dead letter is 2, its response 3
	s.run()
	s.pass(time.Minute)
	s.pass(2 * time.Hour)
	racing, late, failing := s.ask("racing", time.Minute), s.ask("late", time.Minute), s.ask("failing", time.Minute)
	s.Must(response(uint64(s.ask("kept", time.Minute)), "8"))

	v := s.Core.View()
	list, err := v.Dependents("questions", failing)
	v.Close()
	if err != nil {
		t.Fatal(err)
	}
	s.Must(response(uint64(racing), "9"))
	for _, o := range list {
		s.lead(o.Op, o.Body)
	}
	s.Apply(core.PurgeCommit("questions", 5, failing, 0))
	s.Must(response(uint64(late), "10"))
	c.says(failing, edriv1.Settle_PARK)
	s.pass(0)
	s.Reopen()

	v = s.Core.View()
	defer v.Close()
	var left []event.Position
	for p := event.Position(1); p <= v.Journal().Last(); p++ {
		r, err := v.Journal().Get(p)
		if typ := string(event.ScanNames(r.Event).Type); err == nil && (typ == "test" || typ == rows.DeadType || typ == answerType) {
			left = append(left, p)
		}
	}
	if fmt.Sprint(left) != "[7 8]" {
		t.Errorf("the positions %v are left, want [7 8]", left)
	}
}
