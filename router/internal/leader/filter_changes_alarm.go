package leader

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
)

const filterAlarm = "filter of " // The subscription's name follows this prefix.

func (c *filterChange) alarms(now int64) bool {
	return c.Events > 0 && now-c.Found < int64(skippedFor)
}

// checkFilterChanges raises an alarm for each subscription whose changed filter skips events.
func (f *filterChanges) checkFilterChanges(now int64) {
	var told []string
	others := 0
	for _, q := range slices.SortedFunc(maps.Keys(f.changes), func(a, b *queue) int { return cmp.Compare(a.ID, b.ID) }) {
		switch sum, expecting := q.skipped(f.changes[q], now); {
		case sum.events == 0:
		case len(told) == maxAlarms:
			others++
		default:
			told = append(told, filterAlarm+q.Config.Name)
			skippedAlarm(q.Config.Name, sum, expecting).Raise(f.node, filterAlarm+q.Config.Name)
		}
	}
	if others > 0 {
		told = append(told, filterAlarm) // The summary alarm's subject is the prefix without a name.
		f.node.Alarm(filterAlarm, plural.Count(others, "more subscription skips", "more subscriptions skip")+" events after a change of filter")
	}
	f.node.ClearAlarms(filterAlarm, told)
}

// skipSum sums up the events that filter changes have skipped, for the message of an alarm.
type skipSum struct {
	events      uint64
	first, last event.Position
	atMost      bool // true if the count is an upper bound, because a restored filter delivered some of the events
}

// skipped adds up the events that a subscription's filter changes have skipped. It also returns a member that still
// expects a replaced filter, or nil. Filters that have been restored do not count for that second result.
func (q *queue) skipped(changes []*filterChange, now int64) (sum skipSum, expecting *Member) {
	for _, c := range changes {
		back, last := q.isBackAt(c), c.Last
		if back {
			// The old filter was restored at this position, so later events are not skipped.
			last = min(last, changes[len(changes)-1].Passed)
		}
		if !c.alarms(now) || last < c.First {
			continue
		}
		sum.atMost = sum.atMost || last < c.Last
		sum.events += c.Events
		sum.first, sum.last = min(cmp.Or(sum.first, c.First), c.First), max(sum.last, last)
		if !back {
			expecting = cmp.Or(expecting, c.wantedBy)
		}
	}
	return sum, expecting
}

func skippedAlarm(name string, sum skipSum, expecting *Member) core.PrivateAlarm {
	count := plural.Count(sum.events, "event")
	if sum.atMost {
		count = "up to " + count
	}
	what := fmt.Sprintf("subscription %q skips %s that its earlier filter selected, from position %d to %d",
		name, count, sum.first, sum.last)
	accept := "; to end this alarm, run " + shell.Edri("subscriptions update", name).String()
	a := core.PrivateAlarm{Text: what + accept, Public: what + accept, Object: core.Subscriptions, Name: name}
	if expecting == nil {
		return a
	}
	const why = "%s; a program's start changed the filter while %s was running: if the earlier filter is right, restart that member%s"
	a.Public = fmt.Sprintf(why, what, "a member", accept)
	a.Text = a.Public
	if expecting.name != "" {
		a.Text = fmt.Sprintf(why, what, fmt.Sprintf("member %.200q", expecting.name), accept)
	}
	return a
}
