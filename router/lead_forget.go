package router

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// forgetDead has dead letters forgotten where there are too many without their events. It
// looks at some subscriptions, and the next time at others.
func (d *dispatcher) forgetDead() error {
	if d.forgetting > 0 {
		return nil
	}
	if len(d.unlooked) == 0 {
		d.unlooked = slices.AppendSeq(d.unlooked, maps.Values(d.queues))
	}
	v := d.node.View()
	defer v.Close()
	for looked := 0; looked < maxForgetLooked && len(d.unlooked) > 0 && d.forgetting == 0; {
		last := len(d.unlooked) - 1
		id := d.unlooked[last].ID
		d.unlooked = d.unlooked[:last]
		through, count, err := countGone(v, id, d.keepGone)
		if err != nil {
			return err
		}
		looked += 1 + count
		for count -= d.keepGone; count > 0; count -= maxForget {
			d.forgetting++
			d.node.Enqueue(ops.Forget, encodeForget(id, through), func(*event.Error) { // refused, it is found again
				d.inbox.add(outcome{then: func() { d.forgetting-- }})
			})
		}
	}
	return nil
}

// countGone counts the dead letters without their events, the newest first, and stops at
// maxForgetAtOnce more than stay. through is the first that does not stay.
func countGone(v *core.View, id uint64, stay int) (through event.Position, count int, err error) {
	it := v.Scan(machineName, eventKey(kindDead, id, 0), eventKey(kindDead, id, v.Mark.First), true)
	defer it.Close()
	for ; count < stay+maxForgetAtOnce && it.Next(); count++ {
		if count == stay {
			through = positionOf(it.Key())
		}
	}
	return through, count, it.Err()
}

// forgotten tells what the cluster has forgotten.
func (d *dispatcher) forgotten(n noteForgotten) {
	d.counts.forgotten.Add(uint64(n.count))
	name := ""
	for _, q := range d.queues {
		if q.ID == n.id {
			name = q.Config.Name
		}
	}
	d.logger.Warn("a subscription has too many dead letters whose events retention has ended; the oldest are forgotten",
		"subscription", name, "forgotten", n.count, "to", uint64(n.to), "most", maxGone)
}
