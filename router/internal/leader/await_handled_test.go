package leader

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

// handledWait is a caller of AwaitHandled, as the test's goroutine sees it.
type handledWait struct {
	*stage
	result chan string
}

// awaits begins to wait until a subscription has handled a position.
func (s *stage) awaits(ctx context.Context, name string, to event.Position) *handledWait {
	s.Helper()
	s.d.mu.Lock()
	before := len(s.d.waiters.watches)
	s.d.mu.Unlock()
	w := &handledWait{s, make(chan string, 1)}
	go func() {
		h, err := s.router.AwaitHandled(ctx, s, name, to)
		w.result <- fmt.Sprintf("%v%v%v", h.Done, h.Dead, event.CodeOf(err))
	}()
	for len(w.result) == 0 {
		s.d.mu.Lock()
		n := len(s.d.waiters.watches)
		s.d.mu.Unlock()
		if n > before {
			break
		}
		time.Sleep(time.Millisecond)
	}
	return w
}

func (w *handledWait) waits() {
	w.Helper()
	w.run()
	select {
	case got := <-w.result:
		w.Errorf("the wait ended with %s, want none yet\n%s", got, w.dump())
	default:
	}
}

func (w *handledWait) ends(want string) {
	w.Helper()
	w.run()
	select {
	case got := <-w.result:
		if got != want {
			w.Errorf("the wait ended with %s, want %s", got, want)
		}
	case <-time.After(10 * time.Second):
		w.Errorf("the wait does not end\n%s", w.dump())
	}
}

func TestAPositionIsHandledOnceAllUpToItIsDoneOrDead(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	config := of("a")
	config.MaxDeliver, config.Backoff = 2, []int64{int64(time.Second)}
	s.subscribe("s", config)
	s.append("a", "a", "b", "a", "b")
	m := s.join("s", "m", 2)
	s.run()
	m.gets("1 2")
	ctx := t.Context()
	first, third, last := s.awaits(ctx, "s", 1), s.awaits(ctx, "s", 3), s.awaits(ctx, "s", 5)
	m.acks(2)
	first.waits() // the later one is done, the earlier is not
	m.acks(1)
	first.ends("true[]")
	third.ends("true[]") // nothing at 3 is the subscription's
	last.waits()         // 4 is with nobody

	// An event that is tried again is waited for, one that is given up is not.
	m.credits(2)
	s.run()
	m.gets("4")
	m.says(4, edriv1.Settle_NAK)
	last.waits()
	s.wait(time.Second)
	m.gets("4#2")
	last.waits()
	m.says(4, edriv1.Settle_NAK)
	last.ends("true[4]")
	s.awaits(ctx, "s", 3).ends("true[]")
}

func TestAWaitForAPositionEndsWithWhatItWaitsFor(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", of("a"))
	s.append("a")
	s.run()
	s.awaits(t.Context(), "none", 1).ends("false[]not_found")
	ctx, cancel := context.WithCancel(t.Context())
	w := s.awaits(ctx, "s", 1)
	w.waits()
	cancel()
	w.ends("false[]")
	if n := len(s.d.waiters.watches); n != 0 {
		t.Errorf("%d callers are waited for still, want 0", n)
	}

	// After a seek the subscription has to come there anew, from its first answer on.
	w = s.awaits(t.Context(), "s", 1)
	s.Must(&edriv1.Op{Op: &edriv1.Op_SeekSubscription{SeekSubscription: &edriv1.SeekSubscription{
		Name: "s", Start: &edriv1.Start{Start: &edriv1.Start_Now{Now: true}},
	}}})
	w.ends("true[]")
	s.Must(&edriv1.Op{Op: &edriv1.Op_SeekSubscription{SeekSubscription: &edriv1.SeekSubscription{
		Name: "s", Start: &edriv1.Start{Start: &edriv1.Start_First{First: true}},
	}}})
	w = s.awaits(t.Context(), "s", 1) // before the dispatcher has heard of it
	w.waits()

	s.Must(&edriv1.Op{Op: &edriv1.Op_DeleteSubscription{DeleteSubscription: &edriv1.DeleteSubscription{Name: "s"}}})
	w.ends("false[]not_found")

	s.subscribe("s", of("b"))
	s.append("b")
	w = s.awaits(t.Context(), "s", 2)
	s.resign()
	w.ends("false[]not_leader")
}

func TestAWaitEndsWhenAPendingEventOfAnIdleSubscriptionIsPurged(t *testing.T) {
	t.Parallel()
	for _, paused := range []bool{false, true} {
		h := newRecordingHall(t)
		h.publishTypes("order", "order", "order")
		h.advance(h.subscribe("s", of("order")), 0, 3, 1, 2, 3)
		h.Must(pauseOf("s", paused, ""))
		k := lead(h)
		k.settle()
		forPurged := &watch{name: "s", to: 2, over: make(chan struct{})}
		forKept := &watch{name: "s", to: 3, over: make(chan struct{})}
		k.d.waiters.watches = []*watch{forPurged, forKept}
		k.d.waiters.wakeWatches()
		h.Apply(h.planPurge(2).Commit(0))
		k.settle()
		k.d.waiters.wakeWatches()
		if len(k.d.waiters.watches) != 1 || k.d.waiters.watches[0] != forKept {
			t.Errorf("paused: %v: %d waits go on, want only the wait for the remaining event", paused, len(k.d.waiters.watches))
		}
	}
}
