package router

import (
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// heldAlarm begins the subjects of alarms about events that are held back behind dead letters,
// before the subscription's name. An alarm comes when they have used half of max_pending, or of
// the time or the bytes for which retention waits.
const heldAlarm = "events held back of "

// loadBarriers takes over the barriers from the state, or lets all of them go where the
// subscription has none any more. Notes that are on their way may repeat it.
func (q *queue) loadBarriers(v *core.View) error {
	if q.Config.OnDead != event.OnDeadHold {
		for p := range q.barriers {
			q.unbar(p)
		}
		return nil
	}
	it := v.Scan(machineName, eventKey(kindBarrier, q.Generation, 0), eventsEnd(kindBarrier, q.Generation), false)
	defer it.Close()
	for it.Next() {
		key, err := parseBarrier(it.Value())
		if err != nil {
			return err
		}
		q.bar(positionOf(it.Key()), key)
	}
	return it.Err()
}

// bar holds the events of a key back behind a dead letter.
func (q *queue) bar(p event.Position, key uint64) {
	if _, known := q.barriers[p]; known {
		return
	}
	q.barriers[p] = key
	l := q.keys[key]
	if l == nil {
		l = &line{holder: p}
		q.keys[key] = l
	}
	l.barriers = append(l.barriers, p)
}

// unbar ends a barrier. If its event is open again, that comes first of its key.
func (q *queue) unbar(p event.Position) {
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

// heldBy returns the dead letter behind which an open event is held back, 0 if it is not.
func (q *queue) heldBy(it *item) event.Position {
	if !it.blocked || len(q.barriers) == 0 {
		return 0
	}
	holder := q.keys[it.key].holder
	if _, barred := q.barriers[holder]; !barred || q.open[holder] != nil {
		return 0
	}
	return holder
}

// held counts the open events that are held back, and returns the first barrier.
func (q *queue) held() (count int, first event.Position) {
	for p, key := range q.barriers {
		if first == 0 || p < first {
			first = p
		}
		l := q.keys[key]
		if l.holder != p {
			continue // they are counted with that one
		}
		for _, w := range l.waiting {
			if q.open[w] != nil {
				count++
			}
		}
	}
	return count, first
}

// judgeHeld raises an alarm for each subscription that holds much back, well before it stops or
// loses events.
func (d *dispatcher) judgeHeld(now int64) error {
	var told []string
	for _, q := range d.queues {
		if len(q.barriers) == 0 || len(told) == maxStuckTold {
			continue
		}
		count, first := q.held()
		many := 2*(count+len(q.barriers)) >= q.Config.MaxPending
		old := false
		if count > 0 && !many {
			v := d.node.View()
			half, err := v.Bound(now, q.Config.MaxHoldAge/2, uint64(q.Config.MaxHoldBytes)/2)
			v.Close()
			if passing(err) != nil {
				return err
			}
			old = err == nil && first < half
		}
		if !many && !old {
			continue
		}
		told = append(told, heldAlarm+q.Config.Name)
		d.node.Alarm(told[len(told)-1], fmt.Sprintf(
			"subscription %q holds back %s behind %s, the first at position %d: redrive or dismiss the dead letters before it reaches max_pending (%d) or retention removes the events",
			q.Config.Name, event.FormatCount(count, "event"), event.FormatCount(len(q.barriers), "dead letter"), first, q.Config.MaxPending))
	}
	d.node.ClearAlarms(heldAlarm, told)
	return nil
}
