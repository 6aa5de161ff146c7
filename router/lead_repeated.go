package router

import (
	"fmt"
	"time"
)

const (
	repeatedAlarm = "repeated effects of " // The subscription's name follows this prefix.
	repeatedFor   = time.Hour              // how long the alarm lasts
)

func (d *dispatcher) alarmRepeated(n noteRepeated) {
	q := d.byGeneration[n.generation]
	if q == nil || q.Linked {
		return
	}
	name := q.Config.Name
	d.logger.Warn("a subscription may have repeated the effects of a request", "subscription", name, "position", uint64(n.first), "retry", uint64(n.retry))
	d.node.Alarm(repeatedAlarm+name, fmt.Sprintf("subscription %q may have repeated the effects of a request, because it handled a retry "+
		"without responding; check for duplicate work. The leader's log names all such requests", name))
	q.warnings.repeatedUntil = d.node.Now() + int64(repeatedFor)
}

// clearRepeated clears the expired alarms about repeated effects.
func (d *dispatcher) clearRepeated(now int64) {
	var lasting []string
	for name, q := range d.queues {
		if now < q.warnings.repeatedUntil {
			lasting = append(lasting, repeatedAlarm+name)
		}
	}
	d.node.ClearAlarms(repeatedAlarm, lasting)
}
