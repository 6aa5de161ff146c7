package leader

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/token"
)

func newRecordingHall(t *testing.T) *hall {
	h := newHall(t)
	h.Apply(core.FeatureCommit(feature.RecordedLosses, 0))
	return h
}

func (h *hall) recordedLosses(q core.LossQuery) (lists []core.LossList) {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	for list, err := range v.RecordedLosses(q) {
		if err != nil {
			h.Fatalf("%v", err)
		}
		lists = append(lists, list)
	}
	return lists
}

// wantRecorded compares the recorded losses: name, cause, alarm, count and positions.
func (h *hall) wantRecorded(want ...string) {
	h.Helper()
	var got []string
	for _, list := range h.recordedLosses(core.LossQuery{}) {
		for _, l := range list.Losses {
			got = append(got, fmt.Sprintf("%s %s %v %d %v", list.Name, l.By, l.Alarm, l.Events, l.Positions))
		}
	}
	if !slices.Equal(got, want) {
		h.Errorf("the recorded losses are %q, want %q", got, want)
	}
}

// wantLostUpTo compares the lost positions that a wait for the subscription s returns.
func (h *hall) wantLostUpTo(to event.Position, want ...event.Position) {
	h.Helper()
	if got, err := handled(&desk{hall: h}, "s", to); err != nil || !slices.Equal(got.Lost, want) {
		h.Errorf("the wait for %d lists %v, %v, want %v", to, got.Lost, err, want)
	}
}

// loseOrders lets retention take the orders at 1 and 3 from the paused subscription s.
func loseOrders(h *hall, config *edriv1.SubscriptionConfig) *desk {
	h.publishTypes("order", "log", "order", "log")
	config.Filter = of("order").Filter
	h.subscribe("s", config)
	h.Must(pauseOf("s", true, ""))
	k := lead(h)
	k.wait(2 * event.DefaultMaxHoldAge)
	return k
}

func dismissLosses(name string, numbers ...uint64) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_DismissSubscriptionLosses{DismissSubscriptionLosses: &edriv1.DismissLosses{Name: name, Numbers: numbers}}}
}

func TestTheSettingsDecideWhetherALossRaisesAnAlarm(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		config *edriv1.SubscriptionConfig
		alarm  bool
	}{
		"default limits":            {&edriv1.SubscriptionConfig{}, true},
		"default limits, sent back": {&edriv1.SubscriptionConfig{MaxHoldAge: int64(event.DefaultMaxHoldAge), MaxHoldBytes: event.DefaultMaxHoldBytes}, true},
		"own age":                   {holding(), false},
		"own size":                  {&edriv1.SubscriptionConfig{MaxHoldBytes: 1 << 20}, false},
		"own age with alarm":        {&edriv1.SubscriptionConfig{MaxHoldAge: int64(holdFor), OnLoss: event.OnLossAlarm}, true},
		"allowed":                   {&edriv1.SubscriptionConfig{OnLoss: event.OnLossAllow}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newRecordingHall(t)
			loseOrders(h, c.config).ended()
			h.wantRecorded(fmt.Sprintf("s retention %v 2 [{1 1} {3 3}]", c.alarm))
			h.wantLostUpTo(4, 3, 1)
			h.wantLostUpTo(2, 1)
		})
	}
}

func TestALossOutlastsASeekAndADeletion(t *testing.T) {
	t.Parallel()
	const loss = "s retention true 2 [{1 1} {3 3}]"
	h := newRecordingHall(t)
	loseOrders(h, &edriv1.SubscriptionConfig{})
	h.Must(&edriv1.Op{Op: &edriv1.Op_UpdateSubscription{UpdateSubscription: &edriv1.UpdateSubscription{Name: "s", Config: holding()}}})
	h.Must(&edriv1.Op{Op: &edriv1.Op_SeekSubscription{SeekSubscription: &edriv1.SeekSubscription{Name: "s", Start: &edriv1.Start{Start: &edriv1.Start_Now{Now: true}}}}})
	h.Reopen()
	h.wantRecorded(loss)
	h.wantLostUpTo(4, 3, 1)

	h.Must(deleteSubscription("s"))
	h.subscribe("s", nil)
	h.wantRecorded(loss)
	h.wantLostUpTo(4) // the new subscription has lost nothing

	number := h.recordedLosses(core.LossQuery{})[0].Losses[0].Number
	for _, c := range []struct {
		op   *edriv1.Op
		want uint32
	}{{dismissLosses("other"), 0}, {dismissLosses("s", number+1), 0}, {dismissLosses("s", number), 1}, {dismissLosses("s"), 0}} {
		if got := h.Must(c.op).GetDismissed().GetCount(); got != c.want {
			t.Errorf("%v dismisses %d, want %d", c.op, got, c.want)
		}
	}
	h.wantRecorded()
}

func TestANewSubscriptionInheritsNoLoss(t *testing.T) {
	t.Parallel()
	h := newRecordingHall(t)
	h.publishTypes("order", "order")
	for _, p := range []event.Position{1, 2} {
		h.subscribe("s", nil)
		h.Apply(h.planPurge(p).Commit(0))
		h.wantLostUpTo(2, p)
		h.Must(deleteSubscription("s"))
	}
	h.wantRecorded("s purge false 1 [{1 1}]", "s purge false 1 [{2 2}]")
}

// Retention keeps the events that a subscription has given up for as long as another reader holds them.
func TestAnEventThatIsHandledAfterASeekIsNotLost(t *testing.T) {
	t.Parallel()
	h := newRecordingHall(t)
	h.publishTypes("order", "order")
	g := h.subscribe("s", of("order"))
	both := core.Lost{Events: 2, Positions: core.Ranges{{From: 1, To: 2}}}
	for range 2 {
		h.lead(ops.Release, routerop.AppendReleased(routerop.EncodeRelease(g, 3, routerop.MaxRelease), both, nil))
		h.wantRecorded("s retention true 2 [{1 2}]")
		g = h.Must(seekTo("s", atFirst())).GetSubscriptionChanged().GetGeneration()
	}
	h.advance(g, 0, 2, 1, 2)
	h.Must(ack("s", g, 2))
	h.wantLostUpTo(2, 1)
	h.Must(ack("s", g, 1))
	h.wantRecorded()
}

func deleteSubscription(name string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_DeleteSubscription{DeleteSubscription: &edriv1.DeleteSubscription{Name: name}}}
}

func TestDeletedSubscriptionsKeepABoundedNumberOfLosses(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const count = 1003
	h := newRecordingHall(t)
	h.publishTypes("order")
	for i := range count {
		h.subscribe(fmt.Sprint("s", i), of("order"))
	}
	h.Apply(h.planPurge(1).Commit(0))
	all := h.recordedLosses(core.LossQuery{})
	if rest := h.recordedLosses(core.LossQuery{After: all[9].Place}); len(all) != count || len(rest) != count-10 || rest[0].Name != all[10].Name {
		t.Errorf("%d lists, and %d after the tenth", len(all), len(rest))
	}
	for i := range count {
		h.Must(deleteSubscription(fmt.Sprint("s", i)))
	}
	if got := len(h.recordedLosses(core.LossQuery{})); got != 1000 {
		t.Errorf("%d lists are left", got)
	}
}

// Retention later drops the purged event's row. That is no second loss.
func TestAPurgeIsRecordedAndNeverRaisesAnAlarm(t *testing.T) {
	t.Parallel()
	h := newRecordingHall(t)
	h.publishTypes("order", "order", "order")
	g := h.subscribe("s", of("order"))
	h.advance(g, 0, 3, 1, 2, 3)
	h.Must(pauseOf("s", true, ""))
	plan := h.planPurge(3)
	h.Must(ack("s", g, 2)) // after the search for losses
	h.Apply(plan.Commit(0))
	h.wantRecorded("s purge false 2 [{1 1} {3 3}]")
	k := lead(h)
	k.wait(2 * event.DefaultMaxHoldAge)
	if first := k.ended(); first <= 3 {
		t.Errorf("retention stops at %d", first)
	}
	h.wantRecorded("s purge false 2 [{1 1} {3 3}]")
}

func TestAWaitEndsWhenTheEventOfAnIdleSubscriptionIsPurged(t *testing.T) {
	t.Parallel()
	for _, paused := range []bool{false, true} {
		h := newRecordingHall(t)
		h.publishTypes("order")
		h.subscribe("s", of("order"))
		h.Must(pauseOf("s", paused, ""))
		k := lead(h)
		k.settle()
		h.Apply(h.planPurge(1).Commit(0))
		k.settle()
		if w := (watch{to: 1}); !w.handledBy(k.d.subs.queues["s"], k.d.subs.live) {
			t.Errorf("paused: %v: the wait goes on", paused)
		}
	}
}

func TestAnAckRetractsTheLossOfAPurgedEvent(t *testing.T) {
	t.Parallel()
	h := newRecordingHall(t)
	h.publishTypes("order", "order", "order")
	g := h.subscribe("s", nil)
	h.advance(g, 0, 3, 1, 2, 3)
	h.Apply(h.planPurge(3).Commit(0))
	h.Reopen()
	h.Must(ack("s", g, 2))
	h.lead(ops.Settle, encodeSettle("s", token.Token{Generation: g, Position: 3}, routerop.VerbSkip)) // the leader finds it gone
	h.wantRecorded("s purge false 2 [{1 1} {3 3}]")
}

func TestARuleRaisesAnAlarmForLostEventsAndDeadLetters(t *testing.T) {
	t.Parallel()
	h := newRecordingHall(t)
	h.publishTypes("order", "log", "order")
	g := h.subscribe("s", nil)
	h.advance(g, 0, 2, 1, 2)
	h.Must(park("s", g, 1, "no"))
	rule := core.Rule{TypePrefix: "order", Age: time.Second}
	h.Apply(core.SetRuleCommit(rule, 0))
	rule.Through = 3
	v := h.Core.View()
	plan, err := v.PlanRules([]core.Rule{rule})
	v.Close()
	if err != nil {
		t.Fatal(err)
	}
	h.Apply(plan.Commit(0))
	h.wantRecorded("s rule true 1 [{3 3}]", "s rule true 1 [{1 1}]")
	h.wantLostUpTo(3, 3, 1)
}

func TestAReleaseInManyStepsIsOneLoss(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := newRecordingHall(t)
	h.publish(2600)
	g := h.subscribe("s", nil)
	h.advance(g, 0, 2500, positionsUpTo(0, 2500)...)
	h.Must(pauseOf("s", true, ""))
	k := lead(h)
	k.wait(2 * event.DefaultMaxHoldAge)
	k.wait(checkpointTick)
	k.wait(checkpointTick)
	h.wantRecorded("s retention true 2600 [{1 2600}]")
	h.wantLostUpTo(2, 2, 1)
}

func TestOperationsFromBeforeTheLevelRoseRecordWholeRanges(t *testing.T) {
	t.Parallel()
	h := newTellingHall(t)
	h.publishTypes("order", "log", "order", "log", "order")
	g := h.subscribe("s", of("order"))
	h.Apply(h.planPurge(1).Commit(0))
	plan := h.planPurge(3)
	h.wantRecorded()
	h.Apply(core.FeatureCommit(feature.RecordedLosses, 0))
	h.Apply(plan.Commit(0))
	h.lead(ops.Release, routerop.EncodeRelease(g, 6, math.MaxInt32))
	h.wantRecorded("s retention true 0 [{1 5}]", "s purge false 1 [{3 3}]")
}

func TestAnEmptyOnLossIsRefused(t *testing.T) {
	t.Parallel()
	if _, _, err := subconfig.Decode([]byte("\x9a\x01\x00")); err == nil {
		t.Error("an empty on_loss is accepted, which nodes of 0.7.0 cannot decode")
	}
}
