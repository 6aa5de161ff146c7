package leader

import (
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/router/internal/rows"
)

// heldAlarm, followed by a subscription's name, is the subject of the alarm about events that wait behind dead
// letters. The alarm is raised when these events reach half of max_pending, max_hold_age or max_hold_bytes.
const heldAlarm = "events held back of "

// loadBarriers loads the subscription's barriers, which are the dead letters that block their ordering keys. If the
// setting on_dead is no longer "hold", it removes all barriers instead. Later notifications from the state machine may
// repeat barriers that were loaded here.
func (q *queue) loadBarriers(v *core.View) error {
	if q.Config.OnDead != event.OnDeadHold {
		for p := range q.barriers {
			q.removeBarrier(p)
		}
		return nil
	}
	it := v.Scan(rows.Table, rows.EventKey(rows.KindBarrier, q.Generation, 0), rows.EventsEnd(rows.KindBarrier, q.Generation), false)
	defer it.Close()
	for it.Next() {
		key, err := rows.ParseBarrier(it.Value())
		if err != nil {
			return err
		}
		q.addBarrier(rows.PositionOf(it.Key()), key)
	}
	return it.Err()
}

// addBarrier makes the events of an ordering key wait behind the dead letter at p.
func (q *queue) addBarrier(p event.Position, key uint64) {
	if _, known := q.barriers[p]; known {
		return
	}
	q.barriers[p] = key
	l := q.keys[key]
	if l == nil {
		l = &keyQueue{holder: p}
		q.keys[key] = l
	}
	l.barriers = append(l.barriers, p)
}

// removeBarrier stops the dead letter at p from blocking its ordering key. If the dead letter was redriven, its event
// is delivered before the other events of that key.
func (q *queue) removeBarrier(p event.Position) {
	key, known := q.barriers[p]
	if !known {
		return
	}
	delete(q.barriers, p)
	l := q.keys[key]
	l.barriers = slices.DeleteFunc(l.barriers, func(other event.Position) bool { return other == p })
	if l.holder == p && q.open[p] == nil {
		q.passKey(key, l)
	}
}

// heldBy returns the position of the dead letter that blocks an unfinished event, or 0 if no dead letter blocks it.
func (q *queue) heldBy(it *openEvent) event.Position {
	if !it.blocked || len(q.barriers) == 0 {
		return 0
	}
	holder := q.keys[it.key].holder
	if _, barred := q.barriers[holder]; !barred || q.open[holder] != nil {
		return 0
	}
	return holder
}

// held counts the events that wait behind dead letters. It also returns the position of the oldest dead letter that
// blocks an ordering key.
func (q *queue) held() (count int, first event.Position) {
	for p, key := range q.barriers {
		if first == 0 || p < first {
			first = p
		}
		l := q.keys[key]
		if l.holder != p {
			// An ordering key may have several dead letters. Count its events only for the dead letter that is first in
			// line.
			continue
		}
		for _, w := range l.waiting {
			if q.open[w] != nil {
				count++
			}
		}
	}
	return count, first
}

// checkHeldBack raises an alarm for each subscription with many or old events behind dead letters. The alarm comes well
// before the subscription stops or loses events.
func (a *alarms) checkHeldBack(now int64) error {
	var told []string
	for _, q := range a.subs.queues {
		if len(q.barriers) == 0 || len(told) == maxAlarms {
			continue
		}
		count, first := q.held()
		many := 2*(count+len(q.barriers)) >= q.Config.MaxPending
		old := false
		if count > 0 && !many {
			v := a.node.View()
			half, err := v.Bound(now, q.Config.MaxHoldAge/2, uint64(q.Config.MaxHoldBytes)/2)
			v.Close()
			if ignoreCompacted(err) != nil {
				return err
			}
			old = err == nil && first < half
		}
		if !many && !old {
			continue
		}
		told = append(told, heldAlarm+q.Config.Name)
		text := fmt.Sprintf(
			"subscription %q holds back %s behind %s, the first at position %d: redrive or dismiss the dead letters before it reaches max_pending (%d) or retention removes the events",
			q.Config.Name, plural.Count(count, "event"), plural.Count(len(q.barriers), "dead letter"), first, q.Config.MaxPending)
		core.AlarmAbout(core.Subscriptions, q.Config.Name, text).Raise(a.node, heldAlarm+q.Config.Name)
	}
	a.node.ClearAlarms(heldAlarm, told)
	return nil
}
