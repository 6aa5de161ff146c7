package leader

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/reasons"
)

// expectDeliveryWarning checks the warnings of the subscription s. An empty string stands for no warning.
func (s *stage) expectDeliveryWarning(want string) {
	s.Helper()
	s.run()
	v := s.View()
	defer v.Close()
	info, err := s.router.Describe(v, "s")
	got := strings.Join(info.DeliveryWarnings(), "\n")
	if err != nil || !strings.Contains(got, want) || want == "" && got != "" {
		s.Errorf("got the warnings %q, %v; want %q", got, err, want)
	}
}

func TestEventsWithoutTheOrderingKeyWarn(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", &edriv1.SubscriptionConfig{OrderingKey: event.OrderByPartitionKey})
	s.join("s", "m", 9)
	s.append("a/key")
	s.expectDeliveryWarning("")
	s.append("a", "a")
	s.expectDeliveryWarning("missing from 2 events")
}

func TestSkippedRequestsWarn(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", &edriv1.SubscriptionConfig{Stream: "questions"})
	s.Must(response(uint64(s.ask("answered", time.Hour)), "r"))
	s.ask("open", time.Hour)
	s.ask("expired", time.Second)
	s.wait(2 * time.Second)
	s.join("s", "m", 9)
	s.expectDeliveryWarning("1 request was already answered")
	s.expectDeliveryWarning("1 request that had expired")
}

func TestEventsOfAHostsLostWorkerGoAlone(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]string{reasons.WorkerLost + "EOF": "1#3", "the handler failed": "1#3 2#3"} {
		s := newStage(t)
		s.subscribe("s", leasing())
		s.append("a", "a")
		m := s.join("s", "host", 9)
		s.run()
		for _, deliveries := range []string{"1 2", "1#2 2#2"} {
			m.gets(deliveries)
			for _, p := range []event.Position{1, 2} {
				nak := m.settlement(p, edriv1.Settle_NAK)
				nak.Reason = reason
				s.settle(nak, func(string) {})
			}
			s.run()
			s.wait(6 * time.Second)
		}
		m.gets(want)
	}
}
