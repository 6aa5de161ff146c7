package leader

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/router/internal/rows"
)

// keeping is a subscription that gives an event up at the first failure, and holds its key back.
func keeping() *edriv1.SubscriptionConfig {
	config := of("a")
	config.OrderingKey, config.MaxDeliver, config.OnDead = event.OrderByPartitionKey, 1, event.OnDeadHold
	return config
}

func dismissOf(name, reason string, positions ...uint64) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_Dismiss{Dismiss: &edriv1.Dismiss{Subscription: name, Reason: reason, Positions: positions}}}
}

func TestADeadLetterHoldsTheLaterEventsOfItsKeyBack(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", keeping())
	s.append("a/k", "a/k", "a/other", "a/k", "a")
	m := s.join("s", "m", 10)
	s.run()
	m.gets("1 3 5")
	m.says(1, edriv1.Settle_NAK)
	m.acks(3, 5)
	m.gets("")
	s.awaits(t.Context(), "s", 5).ends("true[1]")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if h, err := s.router.AwaitHandled(ctx, s, "s", 5); err != nil || fmt.Sprint(h.Held) != "[4 2]" {
		t.Errorf("held back: %v, %v, want 4 and 2", h.Held, err)
	}
	s.expectBacklog("s", 10, `0 match; 2 failed 0 "" behind 1; 4 failed 0 "" behind 1`)

	// Another leader holds them back too.
	s.elect()
	m = s.join("s", "n", 10)
	s.wait(2 * adoptionTime)
	m.gets("")
	s.append("a/k", "a/other")
	s.wait(time.Second)
	m.gets("8") // 6 announces the dead letter
	m.acks(8)

	// Redriven it comes first, and the others after it.
	s.Must(redriveOf("s", 1))
	s.run()
	m.gets("1")
	m.says(1, edriv1.Settle_NAK)
	m.gets("")
	s.Must(redriveOf("s", 1))
	s.run()
	m.gets("1")
	m.acks(1)
	m.gets("2")
	m.acks(2)
	m.gets("4")

	// One that is dismissed lets them go.
	m.says(4, edriv1.Settle_PARK)
	m.gets("")
	if n := s.Must(dismissOf("s", "a \"test\"", 4, 4, 99)).GetDismissed().GetCount(); n != 1 {
		t.Errorf("%d dismissed, want 1", n)
	}
	last := s.Core.Meta().Mark.Last
	if got, want := s.data(last), `dead/s edri.deadletter.dismissed s {"subscription":"s","positions":["4"],"reason":"a \"test\""}`; got != want {
		t.Errorf("appended %s\nwant %s", got, want)
	}
	s.run()
	m.gets("7")
	m.acks(7)
	if n := s.rows(rows.KindBarrier) + s.rows(rows.KindDead); n != 0 {
		t.Errorf("%d rows of dead letters are left", n)
	}
}

func TestToContinueLetsTheHeldEventsGo(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", keeping())
	s.append("a/k", "a/k", "a/k")
	m := s.join("s", "m", 10)
	s.run()
	m.gets("1")
	m.says(1, edriv1.Settle_NAK)
	other := keeping()
	other.OrderingKey = event.OrderByStream
	if got := code(s.Do(update("s", other))); got != "check_failed" {
		t.Errorf("another ordering key: %q, want check_failed", got)
	}
	config := keeping()
	config.OnDead = ""
	s.Must(update("s", config))
	s.run()
	m.gets("2")
	m.acks(2)
	m.gets("3")
	// The dead letter is there still, and holds back what comes.
	s.Must(update("s", keeping()))
	s.append("a/k")
	m.acks(3)
	m.gets("")
	// A seek ends it with all that is pending.
	s.Must(seekTo("s", atFirst()))
	s.wait(time.Second)
	m.gets("1")
	if n := s.rows(rows.KindBarrier); n != 0 {
		t.Errorf("%d barriers are left, want none", n)
	}
}

func TestMuchThatIsHeldBackIsAnAlarm(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newStage(t)
	config := keeping()
	config.MaxPending, config.MaxHoldAge = 10, int64(time.Hour)
	s.subscribe("s", config)
	s.append("a/k", "a/k", "a/k")
	m := s.join("s", "m", 10)
	s.run()
	m.says(1, edriv1.Settle_NAK)
	s.wait(stuckAfter + 2*checkpointTick)
	if len(s.alarms) != 0 {
		t.Fatalf("alarms %q, want none while little is held back", s.alarms)
	}
	s.append("a/k", "a/k")
	s.wait(2 * checkpointTick)
	if got := s.alarms[heldAlarm+"s"]; !strings.Contains(got, "holds back 4 events behind 1 dead letter, the first at position 1") {
		t.Errorf("alarms %q", s.alarms)
	}
	s.append("a/k", "a/k", "a/k", "a/k", "a/k", "a/k", "a/other")
	s.wait(2 * checkpointTick)
	m.gets("1") // and not the last: too much is pending
	s.Must(dismissOf("s", "old"))
	s.wait(2 * checkpointTick)
	if len(s.alarms) != 0 {
		t.Errorf("alarms %q, want none", s.alarms)
	}
	m.gets("2")
}

func TestLongHeldEventsAreAnAlarm(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newStage(t)
	config := keeping()
	config.MaxHoldAge = int64(10 * time.Minute)
	s.subscribe("s", config)
	s.append("a/k", "a/k")
	m := s.join("s", "m", 10)
	s.run()
	m.says(1, edriv1.Settle_NAK)
	s.wait(4 * time.Minute)
	if len(s.alarms) != 0 {
		t.Fatalf("alarms %q, want none before half of the time", s.alarms)
	}
	s.wait(time.Minute + 2*checkpointTick)
	if s.alarms[heldAlarm+"s"] == "" || len(s.alarms) != 1 {
		t.Errorf("alarms %q, want one", s.alarms)
	}
}
