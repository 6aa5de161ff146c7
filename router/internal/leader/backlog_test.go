package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/views"
)

func (s *stage) expectBacklog(name string, limit int, want string) {
	s.Helper()
	v := s.Core.View()
	defer v.Close()
	b, err := s.router.BacklogOf(v, name, limit)
	if err != nil {
		s.Fatalf("backlog: %v", err)
	}
	list := []string{fmt.Sprint(b.Matching, " match")}
	for _, p := range b.Pending {
		text := fmt.Sprintf("%d failed %d %q", p.Position, p.Attempts, p.Last.Reason)
		if p.Due != 0 {
			text += fmt.Sprint(" in ", time.Duration(p.Due-s.now))
		}
		if p.InFlight {
			text += " out"
		}
		if p.Behind != 0 {
			text += fmt.Sprint(" behind ", p.Behind)
		}
		list = append(list, text)
	}
	if got := strings.Join(list, "; "); got != want {
		s.Errorf("backlog\n %s, want\n %s", got, want)
	}
}

func TestTheBacklogSaysWhyEventsArePending(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	config := of("a")
	config.OrderingKey, config.Backoff = event.OrderByPartitionKey, []int64{int64(time.Minute)}
	s.subscribe("s", config)
	s.append("a/k", "a/other", "b", "a/k", "b", "a", "a", "b")
	s.expectBacklog("s", 10, "5 match")
	m := s.join("s", "m", 4)
	s.run()
	m.gets("1 2 6 7")
	settle := m.settlement(1, edriv1.Settle_NAK)
	settle.Reason = "no stock"
	s.settle(settle, func(string) {})
	s.run()
	s.expectBacklog("s", 10, `0 match; 1 failed 1 "no stock" in 1m0s; 2 failed 0 "" out; 4 failed 0 "" behind 1; 6 failed 0 "" out; 7 failed 0 "" out`)
	s.expectBacklog("s", 1, `0 match; 1 failed 1 "no stock" in 1m0s`)
	s.append("b", "a", "b", "a", "a")

	v := s.Core.View()
	defer v.Close()
	of, _, err := views.SubscriptionOf(v, "s")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		most, look, count int
		more              bool
	}{{10, 10, 3, false}, {3, 10, 3, false}, {2, 10, 2, true}, {10, 1, 1, true}} {
		count, more, err := countMatching(v, &of, c.most, c.look)
		if count != c.count || more != c.more || err != nil {
			t.Errorf("count up to %d among %d: %d, %v, %v, want %d, %v", c.most, c.look, count, more, err, c.count, c.more)
		}
	}
}
