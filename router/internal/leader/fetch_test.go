package leader

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

// poll begins a fetch of subscription s that waits.
func (s *stage) poll(limit int) *seat {
	s.Helper()
	c := &seat{stage: s, name: "fetch", held: map[event.Position]*Delivery{}}
	var err error
	if c.m, err = s.router.beginFetch(Fetch{Subscription: "s", Limit: limit, Encode: c.encode}); err != nil {
		s.Fatalf("fetch: %v", err)
	}
	return c
}

// fetch makes a whole fetch that does not wait, and checks its deliveries.
func (s *stage) fetch(limit int, want string) *seat {
	s.Helper()
	c := s.poll(limit)
	c.m.stopWaiting()
	c.returns(want)
	return c
}

func (c *seat) isAnswered() bool {
	c.run()
	select {
	case <-c.m.fetch.answered:
		return true
	default:
		return false
	}
}

// returns checks that a fetch is answered, and with which deliveries.
func (c *seat) returns(want string) {
	c.Helper()
	if !c.isAnswered() {
		c.Fatalf("the fetch is not answered\n%s", c.dump())
	}
	if _, err := c.m.endFetch(nil); err != nil {
		c.Fatalf("end fetch: %v", err)
	}
	c.gets(want)
}

// extends checks whether the lease of a position is renewed.
func (c *seat) extends(p event.Position, want bool) {
	c.Helper()
	lost, _, err := c.router.Extend("s", []Held{{p, c.held[p].Token}}, nil)
	if got := len(lost) == 0; err != nil || got != want {
		c.Errorf("lease of %d renewed: %v, %v; want %v", p, got, err, want)
	}
}

func TestFetchedDeliveriesEndWithTheirLeases(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", leasing())
	s.fetch(5, "")
	first := s.poll(5)
	if first.isAnswered() {
		t.Fatal("the fetch does not wait")
	}
	s.append("a", "b", "a", "a")
	first.returns("1 3 4")
	s.wait(9 * time.Second)
	s.fetch(5, "")
	first.acks(1)
	first.extends(3, true)
	s.wait(time.Second)
	first.extends(4, false)
	s.fetch(5, "4#2").acks(4)
	first.refused(4, "already_acked by 4")
	s.wait(9 * time.Second)
	s.fetch(5, "3#2")
	first.extends(3, false)
	first.refused(3, "stale_token")
}

// The dispatcher serves nobody while the change of any subscription is on its way.
func TestAFetchWaitsOutTheChangeOfAnotherSubscription(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", leasing())
	s.append("a")
	s.fetch(1, "1")
	s.wait(11 * time.Second)
	c := s.poll(1)
	c.m.stopWaiting()
	s.witness.also = func(index uint64, notes []any) {
		s.witness.also = s.router.observe
		s.step()
		s.step()
		s.router.observe(index, notes)
	}
	s.subscribe("other", of("b"))
	c.returns("1#2")
}

func TestAFetchHasOneEventOfEachKey(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	config := leasing()
	config.OrderingKey = event.AttrPartitionKey
	s.subscribe("s", config)
	s.append("a/x", "a/x", "a/x", "a/x", "a/x", "a/y")
	first := s.fetch(1, "1")
	s.fetch(1, "6")
	s.fetch(5, "")
	first.acks(1)
	s.fetch(5, "2")
}

func TestFetchesAreBounded(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	config := leasing()
	config.MaxInFlight = batchEvents + 10
	s.subscribe("s", config)
	s.append(slices.Repeat([]string{"a"}, batchEvents+20)...)
	s.fetch(2, "1 2")
	large := s.poll(100)
	large.m.encode = func(dst []byte, d *Delivery) []byte {
		return append(large.encode(dst, d), make([]byte, maxFetchBytes/2)...)
	}
	large.returns("3 4")
	if all := s.poll(1000); !all.isAnswered() || len(all.held) != batchEvents+6 {
		t.Errorf("got %d deliveries, want all that max_in_flight allows", len(all.held))
	}
	s.fetch(1, "")
	for range maxFetches - 1 {
		s.poll(1)
	}
	if _, err := s.router.beginFetch(Fetch{Subscription: "s", Limit: 1}); event.CodeOf(err) != event.CodeOverloaded {
		t.Errorf("one fetch too many: %v", err)
	}
}

func TestAFetchThatIsLeftOrGivenBackCountsNoAttempt(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", leasing())
	gone := s.poll(5)
	s.append("a", "a")
	s.run()
	gone.gets("1 2")
	if _, err := gone.m.endFetch(context.Canceled); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	next := s.fetch(5, "1 2")
	if _, _, err := s.router.Extend("s", nil, []Held{gone.holds()[0], next.holds()[1]}); err != nil {
		t.Fatal(err)
	}
	next.extends(2, false) // it was overtaken
	s.fetch(5, "2")
}

func TestFetchedDeliveriesOutlastTheirLeader(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", leasing())
	s.append("a", "a", "a", "a")
	first := s.fetch(5, "1 2 3 4")
	first.acks(1)
	s.append("a")
	rowless := s.fetch(5, "5")
	waiting := s.poll(1)
	s.elect()
	if _, err := waiting.m.endFetch(nil); event.CodeOf(err) != event.CodeNotLeader {
		t.Errorf("the waiting fetch: %v", err)
	}
	first.extends(2, true)
	rowless.extends(5, true)
	first.acks(3)
	next := s.poll(5)
	next.m.stopWaiting()
	s.wait(adoptionTime)
	next.returns("4#2")
	first.refused(4, "stale_token")
	first.acks(2)
	rowless.acks(5)
}

// One event may kill the process that has fetched many. The others must not become dead letters with it.
func TestFetchedEventsThatWereLostTwiceComeOneByOne(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", &edriv1.SubscriptionConfig{AckWait: int64(time.Second), Backoff: []int64{int64(time.Second)}})
	s.append("a", "a")
	for _, want := range []string{"1 2", "1#2 2#2"} {
		s.fetch(5, want)
		s.wait(3 * time.Second)
	}
	s.fetch(5, "1#3").acks(1)
	s.fetch(5, "2#3")
}

func TestASubscriptionIsServedBetweenTwoFetches(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", patient("a"))
	s.append("a", "a")
	first := s.fetch(1, "1")
	for range 2 {
		s.pass(stuckAfter)
		s.run()
	}
	s.expectAlarm("s")
	first.acks(1)
	if got := s.router.live("s").Members; got != 1 {
		t.Errorf("%d members, want 1", got)
	}
	for range 2 {
		s.pass(time.Hour)
		s.run()
	}
	s.expectAlarm("s", "it has no members")
}
