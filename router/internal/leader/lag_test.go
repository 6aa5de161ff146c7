package leader

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/deliveries"
	"github.com/edri-io/edri/router/internal/views"
)

func (s *stage) expectLags(want ...Lag) {
	s.Helper()
	s.run()
	if got, err := s.router.Lags(10, nil); err != nil || !slices.Equal(got, want) {
		s.Errorf("lags %+v, %v\n want %+v", got, err, want)
	}
}

func TestLagAndTimesFollowTheDeliveries(t *testing.T) {
	t.Parallel()
	s := newStage(t).count()
	var times []string
	s.router.Time(Timers{
		Waited:  func(d time.Duration) { times = append(times, fmt.Sprint("waited ", d)) },
		Attempt: func(verb int, d time.Duration) { times = append(times, fmt.Sprint(Verbs[verb], " ", d)) },
	})
	config := of("a")
	config.Backoff = []int64{int64(time.Second)}
	s.subscribe("s", config)
	s.append("b")
	s.expectLags(Lag{Name: "s"})

	s.append("a", "a", "b")
	s.pass(time.Second)
	s.expectLags(Lag{Name: "s", Oldest: 2, Positions: 3, Age: time.Second}) // nothing is pending yet

	m := s.join("s", "m", 3)
	s.run()
	m.gets("2 3")
	s.pass(2 * time.Second)
	m.says(2, edriv1.Settle_NAK)
	m.acks(3)
	s.expectLags(Lag{Name: "s", Members: 1, Oldest: 2, Positions: 3, Age: 3 * time.Second, OldestAttempts: 1,
		Attempts: AttemptCounts{Succeeded: 1, Failed: 1}})

	s.wait(time.Second)
	m.gets("2#2")
	m.says(2, edriv1.Settle_PARK)
	s.expectLags(Lag{Name: "s", Members: 1, Attempts: AttemptCounts{Succeeded: 1, Failed: 2, Dead: 1}, LastDead: s.Now()})
	if got, want := strings.Join(times, ", "), "waited 1s, waited 1s, nak 2s, ack 2s, park 0s"; got != want {
		t.Errorf("times %q, want %q", got, want)
	}
	s.resign()
	if got, err := s.router.Lags(10, nil); got != nil || err != nil {
		t.Errorf("lags of a follower: %v, %v", got, err)
	}
}

func TestLagKeepsAnAgeIfItsOldestEventIsPurged(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", of("a"))
	s.append("a", "a")
	s.run()
	s.Apply(core.PurgeCommit("tests", 2, 1, 0))
	s.pass(time.Second)
	s.expectLags(Lag{Name: "s", Oldest: 1, Positions: 2, Age: time.Second})
}

// crowd returns a dispatcher of n queues that are up to date.
func crowd(n int) *dispatcher {
	d := newDispatcher(nil, slog.New(slog.DiscardHandler), &counts{}, new(atomic.Bool))
	for i := range n {
		q := newQueue(views.Subscription{Config: event.Subscription{Name: fmt.Sprint(i)}})
		q.live, d.subs.queues[q.Config.Name] = true, q
	}
	return d
}

func TestOfManySubscriptionsTheMostUrgentAreChosen(t *testing.T) {
	t.Parallel()
	d := crowd(1000)
	for i, name := range []string{"900", "800", "700", "600"} {
		d.subs.queues[name].add(&openEvent{position: event.Position(i + 1)})
	}
	d.subs.queues["900"].Paused = true
	var got []string
	for _, l := range d.mostUrgent(5, func(name string) bool { return name == "700" }, 10) {
		got = append(got, l.Name)
	}
	if want := []string{"800", "600", "900", "0", "1"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func BenchmarkMostUrgent(b *testing.B) {
	d := crowd(deliveries.MaxSubscriptions)
	b.ReportAllocs()
	for b.Loop() {
		d.mostUrgent(500, nil, 10)
	}
}
