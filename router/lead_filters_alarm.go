package router

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
)

const filterAlarm = "filter of " // and the subscription's name

func (c *filterChange) alarms(now int64) bool {
	return c.events > 0 && now-c.found < int64(skippedFor)
}

// judgeChanges raises an alarm for each subscription whose changed filter skips events.
func (d *dispatcher) judgeChanges(now int64) {
	var told []string
	others := 0
	for _, q := range slices.SortedFunc(maps.Keys(d.changes), func(a, b *queue) int { return cmp.Compare(a.ID, b.ID) }) {
		switch sum, wanter := q.skipped(d.changes[q], now); {
		case sum.events == 0:
		case len(told) == maxStuckTold:
			others++
		default:
			told = append(told, filterAlarm+q.Config.Name)
			skippedAlarm(q.Config.Name, sum, wanter).Raise(d.node, filterAlarm+q.Config.Name)
		}
	}
	if others > 0 {
		told = append(told, filterAlarm) // no subscription has an empty name
		d.node.Alarm(filterAlarm, event.FormatCount(others, "more subscription skips", "more subscriptions skip")+" events after a change of filter")
	}
	d.node.ClearAlarms(filterAlarm, told)
}

// skipped sums up the changes of a queue. wanter is a member whose filter is still not in force, or nil.
func (q *queue) skipped(changes []*filterChange, now int64) (sum skipTally, wanter *Member) {
	for _, c := range changes {
		was, is := &c.was.Config, &q.Config
		back := was.Stream == is.Stream && was.StreamPrefix == is.StreamPrefix && was.Where == is.Where && reflect.DeepEqual(was.Filter, is.Filter)
		if !c.alarms(now) || back && changes[len(changes)-1].passed < c.first { // it came back in time
			continue
		}
		sum.events += c.events
		sum.first, sum.last = min(cmp.Or(sum.first, c.first), c.first), max(sum.last, c.last)
		if !back {
			wanter = cmp.Or(wanter, c.wantedBy)
		}
	}
	return sum, wanter
}

func skippedAlarm(name string, sum skipTally, wanter *Member) core.PrivateAlarm {
	what := fmt.Sprintf("subscription %q skips %s that its earlier filter selected, from position %d to %d",
		name, event.FormatCount(sum.events, "event"), sum.first, sum.last)
	accept := "; to end this alarm, run " + shell.Edri("subscriptions update", name).String()
	a := core.PrivateAlarm{Text: what + accept, Public: what + accept, Object: core.Subscriptions, Name: name}
	if wanter == nil {
		return a
	}
	const why = "%s; a program's start changed the filter while %s was running: if the earlier filter is right, restart that member%s"
	a.Public = fmt.Sprintf(why, what, "a member", accept)
	a.Text = a.Public
	if wanter.name != "" {
		a.Text = fmt.Sprintf(why, what, fmt.Sprintf("member %.200q", wanter.name), accept)
	}
	return a
}
