package meetings

import (
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// idle is the name of a subscription without members, and of its stream.
const idle = "idle"

// recordedLosses purges an event that a subscription needs. Each later order expects the loss in the list.
func recordedLosses() row {
	r := deliveries("recorded losses")
	order, remove := r.order, r.remove
	r.order = func(s *site, p *piece) {
		s.expectLoss()
		order(s, p)
	}
	r.remove = func(s *site) {
		remove(s)
		if err := s.DeleteSubscription(s.ctx, idle); event.CodeOf(err) != event.CodeNotFound {
			check(err)
		}
	}
	const why = "a loss has no code, and is not tried again"
	r.senseless = map[string]string{"deploy": why, "retry": why}
	return r
}

func (s *site) expectLoss() {
	if _, err := s.Stream(s.ctx, idle, client.ReadOptions{}); event.CodeOf(err) == event.CodeNotFound {
		s.subscribe(event.Subscription{Name: idle, Stream: idle})
		must(s.Append(s.ctx, idle, event.ExpectAny, event.Event{ID: idle, Source: "/shop", Type: idle}))
		must(s.PurgeStreams(s.ctx, idle))
	}
	if list := s.losses(idle); len(list) != 1 || list[0].Events != 1 || list[0].Alarm {
		s.Errorf("the losses are %+v, want one purged event", list)
	}
}

// losses returns the recorded losses of a name, or of all names.
func (n *node) losses(name string) (list []client.RecordedLoss) {
	for l, err := range n.Losses(n.ctx, client.LossQuery{Name: name, Consistency: client.Linearizable}) {
		list = append(list, must(l, err))
	}
	return list
}

// The subscription has the default limits, and a restored copy of the cluster has the alarm too.
func TestALossStaysVisibleUntilItIsDismissed(t *testing.T) {
	slow.Test(t)
	meet(t, deliveries("deliveries"), column{"loss", func(s *site) {
		hasAlarm := func(s *site) bool {
			return slices.ContainsFunc(must(s.Status(s.ctx)).Alarms, func(a string) bool { return strings.HasPrefix(a, `subscription "idle" has lost 1 event`) })
		}
		s.stopProgram()
		must(s.CreateSubscription(s.ctx, event.Subscription{Name: idle, Stream: idle}, managers.Start{Now: true}))
		lost := must(s.Append(s.ctx, idle, event.ExpectAny, event.Event{ID: idle, Source: "/shop", Type: idle})).Position
		must(s.SetRetention(s.ctx, client.RetentionChange{Age: new(day)}))
		s.outage(8 * day)
		s.await("the alarm", func() bool { return hasAlarm(s) })
		s.outage(8 * day) // retention deletes the event that reports the loss
		for _, each := range []*site{s.save()(), s} {
			if got := must(each.WaitHandled(s.ctx, idle, lost)).Lost; !hasAlarm(each) || !slices.Equal(got, []event.Position{lost}) {
				s.Errorf("the alarm is on: %v, and the wait lists %v, want %d", hasAlarm(each), got, lost)
			}
			must(each.DismissAllLosses(s.ctx, "subscription", idle))
			if hasAlarm(each) {
				s.Error("the alarm outlasts the dismissal")
			}
		}
	}})
}
