package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

var (
	siteA, siteB, siteC = event.Epoch{'a'}, event.Epoch{'b'}, event.Epoch{'c'}
	shared              = forward.Answer("test")
)

// newLinkedStage returns a stage whose links have these subscriptions.
func newLinkedStage(t testing.TB, subscriptions ...string) *stage {
	t.Helper()
	s := newStage(t)
	s.link(subscriptions...)
	return s
}

func (s *stage) link(subscriptions ...string) {
	s.Helper()
	for _, name := range subscriptions {
		s.Must(createLinked(name, &edriv1.SubscriptionConfig{Filter: `{"prefix":{"type":"te"}}`, MaxDeliver: 100, AckWait: int64(2 * time.Second), Backoff: []int64{int64(time.Second)}}))
		s.run()
	}
}

func createLinked(name string, config *edriv1.SubscriptionConfig) *edriv1.Op {
	op := create(name, config, atFirst())
	op.GetCreateSubscription().Linked = true
	return op
}

// carrierTo makes a member that takes requests to a cluster.
func (s *stage) carrierTo(subscription string, cluster event.Epoch, credits int) *seat {
	s.Helper()
	c := s.join(subscription, forward.Member(cluster, "n1"), credits)
	s.run()
	return c
}

func routeOf(clusters ...event.Epoch) (o []byte) {
	for _, c := range clusters {
		o = origin.Extend(nil, string(o), c, 7)
	}
	return o
}

// forwarded is a request of a minute that has passed clusters. Its id is its key.
func forwarded(id string, route ...event.Epoch) *edriv1.Op {
	op := ask(id, id, "", 0)
	op.GetSendRequest().Origin, op.GetSendRequest().Link = routeOf(route...), "hub"
	return op
}

func withdrawal(key string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_WithdrawRequest{WithdrawRequest: &edriv1.WithdrawRequest{Key: key, Link: "hub", Timeout: int64(time.Minute)}}}
}

func (s *stage) arrives(id string, route ...event.Epoch) event.Position {
	s.Helper()
	p := s.Must(forwarded(id, route...)).GetRequestSent().GetPosition()
	s.run()
	return event.Position(p)
}

// claim has a claim admitted and put into the log. done is told the code of its error.
func (s *stage) claim(claim *edriv1.ClaimRequest, done func(string)) {
	s.Helper()
	body, err := proto.Marshal(claim)
	if err != nil {
		s.Fatalf("encode: %v", err)
	}
	if refused := s.router.admit(ops.ClaimRequest, body); refused != nil {
		done(string(refused.Code))
		return
	}
	s.log = append(s.log, entry{ops.ClaimRequest, s.Seal(&edriv1.Op{Op: &edriv1.Op_ClaimRequest{ClaimRequest: claim}}), func(r *edriv1.CommitResult, err *event.Error) {
		if err != nil {
			done(string(err.Code))
		} else {
			done(code(r))
		}
	}})
}

func (c *seat) claimOf(p event.Position, decline bool) *edriv1.ClaimRequest {
	cluster := forward.ClusterOf(c.name)
	return &edriv1.ClaimRequest{Subscription: c.m.queue.Config.Name, Request: uint64(p), Cluster: cluster[:], Decline: decline}
}

func (c *seat) claims(p event.Position, want string) {
	c.Helper()
	got := "none"
	c.claim(c.claimOf(p, false), func(code string) { got = code })
	if c.run(); got != want {
		c.Errorf("claim of %d by %s: %q, want %q", p, c.name, got, want)
	}
}

func (c *seat) declines(p event.Position) {
	c.Helper()
	c.claim(c.claimOf(p, true), func(code string) {
		if code != "" {
			c.Errorf("decline of %d: %s", p, code)
		}
	})
	c.run()
	c.givesBack(p)
}

func (c *seat) givesBack(p event.Position) {
	c.m.GiveBack([]Held{{p, c.held[p].Token}})
	delete(c.held, p)
	c.run()
}

// responseType returns the type of a request's first response, else its state.
func (s *stage) responseType(p event.Position) string {
	s.Helper()
	v := s.Core.View()
	defer v.Close()
	r, _, err := views.RequestOf(v, p)
	if err != nil || len(r.Responses) == 0 {
		return []string{"open", "answered", "expired"}[r.State]
	}
	return strings.Fields(s.data(r.Responses[0]))[1]
}

func (s *stage) expectResponse(p event.Position, want string) {
	s.Helper()
	if got := s.responseType(p); got != want {
		s.Errorf("request %d: %s, want %s\n%s", p, got, want, s.dump())
	}
}

func TestAClaimedRequestWaitsForItsClusterWhileOthersGoOn(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	a := s.carrierTo(shared, siteA, 1)
	p := s.ask("q", time.Minute)
	a.gets("1")
	a.claims(p, "")
	a.claims(p, "")
	b := s.carrierTo(shared, siteB, 1)
	a.m.Leave(false)
	s.wait(10 * time.Second)
	s.elect()
	b = s.rejoin(b, shared, 1)
	s.wait(10 * time.Second)
	b.gets("")
	b.claims(p, "exists")
	s.ask("next", time.Minute)
	b.gets("2")
	s.expectResponse(p, "open")

	a = s.carrierTo(shared, siteA, 1)
	s.wait(postponeTime + leaseTick)
	a.gets("1#3") // one attempt for the broken connection, one for the leader; waiting costs none
	s.wait(time.Minute)
	s.expectResponse(p, "expired")
}

func TestALineThatKeepsBreakingNeitherSlowsNorFailsClaimedRequests(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	first, second := s.ask("first", time.Hour), s.ask("second", time.Hour)
	for attempt := range 100 {
		a := s.carrierTo(shared, siteA, 2)
		if len(a.held) != 2 {
			t.Fatalf("attempt %d has %d requests, want both", attempt+1, len(a.held))
		}
		a.claims(first, "")
		a.m.Leave(false)
		for _, wait := range []time.Duration{adoptionTime, time.Second} {
			s.pass(wait)
			s.run()
		}
	}
	s.expectResponse(first, "open")
	s.expectResponse(second, answerType) // no cluster has begun it
}

func TestARequestNeverGoesToAClusterOnItsRoute(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	a, b := s.carrierTo(shared, siteA, 10), s.carrierTo(shared, siteB, 10)
	for i := range 3 {
		s.arrives(fmt.Sprint("q", i), siteC, siteA)
	}
	a.gets("")
	b.gets("1 2 3")
	s.expectResponse(s.arrives("ring", siteA, siteB), forward.NoResponderType)
	var far []event.Epoch
	for i := range origin.MaxLinks {
		far = append(far, event.Epoch{1, byte(i)})
	}
	s.expectResponse(s.arrives("far", far...), forward.NoResponderType)
	a.gets("")
	b.gets("")
}

func TestARequestHasNoResponderWhenAllClustersHaveDeclined(t *testing.T) {
	t.Parallel()
	toA, toB := forward.Ask("a"), forward.Ask("b")
	s := newLinkedStage(t, toA, toB)
	a, b := s.carrierTo(toA, siteA, 5), s.carrierTo(toB, siteB, 5)
	p := s.ask("q", time.Minute)
	a.claims(p, "")
	b.claims(p, "exists")
	b.givesBack(p)
	a.gets("1")
	b.gets("1")
	a.declines(p)
	a.claims(p, "exists")
	s.expectResponse(p, "open")
	b.gets("1")
	b.claims(p, "")
	b.declines(p)
	s.expectResponse(p, forward.NoResponderType)
	s.expectState(toA, "cursor 2;;")
	s.expectState(toB, "cursor 2;;")
}

func TestNoResponderLosesAgainstAClaim(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	a := s.carrierTo(shared, siteA, 1)
	p := s.ask("q", time.Minute)
	a.claims(p, "")
	encoded, _ := proto.Marshal(wireEvent("late", event.KindResponse))
	s.lead(ops.Answer, routerop.EncodeAnswer(p, 0, encoded))
	s.expectResponse(p, "open")
}

// A subscription that names no type may be a handler that responds in a later commit.
func TestAForwardedRequestThatASubscriptionGotIsNotDeclined(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	s.carrierTo(shared, siteA, 1)
	s.subscribe("all", &edriv1.SubscriptionConfig{})
	c := s.join("all", "c", 1)
	p := s.arrives("q", siteA)
	c.acks(p)
	s.wait(5 * time.Second)
	s.expectResponse(p, "open")
}

func TestARequestStaysWithAHandlerThatNamesItsType(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared, forward.Ask("down"))
	a := s.carrierTo(shared, siteA, 5)
	begun, delivered := s.ask("begun", time.Minute), s.ask("delivered", time.Minute)
	a.gets("1 2")
	a.claims(begun, "")

	s.subscribe("clerks", of("test")) // from the first event on
	c := s.join("clerks", "c", 5)
	a.claims(delivered, "exists")
	a.claims(begun, "")
	a.declines(delivered)
	s.wait(postponeTime + leaseTick)
	p := s.ask("q", time.Minute)
	a.gets("")
	c.gets("2 3")
	c.says(p, edriv1.Settle_PARK)
	s.expectResponse(p, answerType) // although a link without members has yet to look at it
}

func TestARequestThatItsClusterGaveUpDoesNotWaitForOtherLinks(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared, forward.Ask("down"))
	a := s.carrierTo(shared, siteA, 1)
	p := s.ask("q", time.Minute)
	a.claims(p, "")
	s.expectResponse(p, "open")
	a.says(p, edriv1.Settle_PARK)
	s.expectResponse(p, answerType)
}

func TestOnlyASubscriptionThatHasARequestClaimsIt(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	s.Must(createLinked(forward.Answer("other"), of("other")))
	p := s.ask("q", time.Minute)
	s.carrierTo(forward.Answer("other"), siteA, 1).claims(p, "stale_token")
	person := s.join(shared, "somebody", 1)
	s.carrierTo(shared, siteA, 0)
	person.gets("")
}

func TestAKeyStandsForTheRequestOrItsWithdrawal(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
	p := s.by(core.Seal{Principal: "ann"}, forwarded("made", siteA)).Results[0].GetRequestSent().Position
	again := forwarded("made", siteA, siteB)
	again.GetSendRequest().Event.Id = "made@a"
	if r := s.by(core.Seal{Principal: "bob"}, again).Results[0].GetRequestSent(); r.Position != p || !r.Replayed {
		t.Errorf("the same key from another principal: %v, want a replay of %d", r, p)
	}
	if got := s.Must(withdrawal("made")).GetRequestWithdrawn().MadeAt; got != p {
		t.Errorf("withdrawal says %d, want %d", got, p)
	}
	for range 2 {
		if got := s.Must(withdrawal("late")).GetRequestWithdrawn().MadeAt; got != 0 {
			t.Errorf("withdrawal says %d, want 0", got)
		}
	}
	s.pass(time.Hour)
	if got := code(s.Do(forwarded("late", siteA))); got != "no_responder" {
		t.Errorf("a copy after the withdrawal: %q", got)
	}
	if r := s.Must(ask("own", "late", "", 0)).GetRequestSent(); r.Replayed {
		t.Error("a client shares the keys of links")
	}
	s.pass(2 * time.Hour)
	if n := s.rows(rows.KindUsed); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}

func TestUnrecordedRequestsGoToHandlersHereThenToEachLink(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t, shared)
	s.wait(returnTime)
	a, b := s.carrierTo(shared, siteA, 5), s.carrierTo(shared, siteB, 5)
	q := s.mustAsk("test")
	first, second := a, b
	if len(b.got) > 0 {
		first, second = b, a
	}
	first.has(q.record.Position, "?0")
	first.answer(q, edriv1.Settle_SKIP, "")
	second.has(q.record.Position, "?0")
	second.answer(q, edriv1.Settle_SKIP, "")
	s.wait(leaseTick)
	if r := <-q.done; event.CodeOf(r.err) != event.CodeNoResponder {
		t.Errorf("got %v, want no_responder", r.err)
	}

	s.subscribe("clerks", of("test"))
	c := &seat{stage: s, held: map[event.Position]*Delivery{}}
	var err error
	if c.m, err = s.router.Join(Join{Subscription: "clerks", Answers: []string{"test"}, Encode: c.encode}); err != nil {
		t.Fatal(err)
	}
	q = s.mustAsk("test")
	c.credits(1)
	s.run()
	c.has(q.record.Position, "?0")
	a.gets("")
	b.gets("")
}

func TestNextChangeHasTheStampOfTheFirstChange(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	next := s.router.NextChange()
	s.ask("q", time.Millisecond)
	s.wait(time.Second)
	want := s.now
	s.subscribe("one", of("a"))
	s.wait(time.Second)
	s.subscribe("two", of("a"))
	if <-next.Done; next.Stamp != want {
		t.Errorf("stamp %d, want %d", next.Stamp, want)
	}
}
