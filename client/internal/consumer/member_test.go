package consumer

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// A server that sends more than it has credits for makes no more handles run.
func TestWhatIsTooMuchWaitsForItsTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began, finish := make(chan event.Position, 8), make(chan struct{})
		m := newMember(new(nodes.Cluster), nil, t.Context(), t.Context(), "sub", managers.Consumer{Concurrency: 1, Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			began <- d.Position
			<-finish
			return managers.Settlement{}
		}})
		m.mu.Lock()
		for p := range event.Position(4) {
			d := &delivery{token: []byte("t")}
			d.Position = p + 1
			m.beginLocked(d, time.Now())
		}
		m.mu.Unlock()
		<-began
		if m.busy != 1 || len(m.waiting) != 3 {
			t.Errorf("%d run and %d wait, want 1 and 3", m.busy, len(m.waiting))
		}
		finish <- struct{}{}
		if got := <-began; got != 2 {
			t.Errorf("position %d is next, want 2", got)
		}
		m.end() // the waiting delivery goes back
		close(finish)
		m.handles.Wait()
		if len(began) != 0 || len(m.giveBack) != 2 || len(m.unanswered) != 2 || m.busy != 0 {
			t.Errorf("%d more begun, %d given back, %d settled, %d run", len(began), len(m.giveBack), len(m.unanswered), m.busy)
		}
	})
}

func TestAnOverdueHandleKeepsItsLeaseNoLonger(t *testing.T) {
	t.Parallel()
	m := newMember(new(nodes.Cluster), nil, t.Context(), t.Context(), "sub", managers.Consumer{Concurrency: 1})
	now := time.Now()
	d := &delivery{lease: time.Second, renewed: now, overdue: now.Add(10 * time.Second)}
	m.held[1] = d
	for _, look := range []struct {
		after time.Duration
		want  int
	}{{400 * time.Millisecond, 0}, {600 * time.Millisecond, 1}, {9 * time.Second, 2}, {11 * time.Second, 2}} {
		if again := m.renew(now.Add(look.after)); again != 250*time.Millisecond || len(m.extend) != look.want {
			t.Errorf("after %v: %d extensions, want %d; looks again after %v", look.after, len(m.extend), look.want, again)
		}
	}
	d.id = 1 // settled, and waits for its result
	if m.renew(now.Add(12 * time.Second)); len(m.extend) != 3 {
		t.Error("a settlement without a result keeps no lease")
	}
}

func TestReasonsAreCutToWhatTheClusterTakes(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"plain":          "plain",
		"bad \xff bytes": "bad � bytes",
	} {
		if got := cutReason(in); got != want {
			t.Errorf("%q: got %q", in, got)
		}
	}
	long := ""
	for len(long) < maxReason+10 {
		long += "äöü"
	}
	for i := range 4 {
		got := cutReason("xxxx"[:i] + long)
		if len(got) > maxReason || len(got) < maxReason-4 || got[len(got)-2] != "äöü"[0] {
			t.Errorf("cut to %d bytes, ending in %q", len(got), got[len(got)-4:])
		}
	}
}

func TestWorkersAreUsedAgainAndEndWhenIdle(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const concurrency = 3
		finish := make(chan struct{})
		m := newMember(new(nodes.Cluster), nil, t.Context(), t.Context(), "sub", managers.Consumer{Concurrency: concurrency, Timeout: time.Minute,
			Handle: func(context.Context, managers.Delivery) managers.Settlement {
				<-finish
				return managers.Settlement{}
			}})
		for round := range 2 {
			m.mu.Lock()
			for i := range concurrency {
				d := new(delivery)
				d.Position = event.Position(1 + round*concurrency + i)
				m.beginLocked(d, time.Now())
			}
			m.mu.Unlock()
			for range concurrency {
				finish <- struct{}{}
			}
			synctest.Wait()
			if len(m.idle) != concurrency || m.busy != 0 || len(m.unanswered) != (round+1)*concurrency {
				t.Fatalf("round %d: %d idle and %d busy workers, %d settlements", round, len(m.idle), m.busy, len(m.unanswered))
			}
		}
		m.renew(time.Now())
		m.handles.Wait() // a worker that stays is a deadlock of the bubble
	})
}
