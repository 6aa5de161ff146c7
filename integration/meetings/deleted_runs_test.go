package meetings

import (
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// A subscription without members keeps the purge pending while the backup is taken.
func TestARestoredClusterFinishesThePurgeOfADeletedRun(t *testing.T) {
	slow.Test(t)
	meet(t, requestsOfRuns(), column{"restore during a purge", func(s *site) {
		payments := client.Query{Stream: orders + "/payments"}
		others := len(s.events(payments))
		must(s.CreateSubscription(s.ctx, event.Subscription{Name: idle, Stream: payments.Stream}, managers.Start{Now: true}))
		p := s.order("deleted")
		s.finish()
		check(s.DeleteRun(s.ctx, s.awaitRun(p.name, workflows.Completed).RunID))
		s.stopProgram()
		restored, history := s.save()(), client.Query{Stream: "run/" + p.name}
		if len(restored.events(history)) == 0 || len(restored.events(payments)) <= others {
			s.Error("the purge has not waited for the subscription")
		}
		check(restored.DeleteSubscription(s.ctx, idle))
		s.await("the purge", func() bool { return len(restored.events(history)) == 0 })
		if got := len(restored.events(payments)); got != others {
			s.Errorf("%d events of payments are left, want the %d of other runs", got, others)
		}
	}})
}
