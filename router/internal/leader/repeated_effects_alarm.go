package leader

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/router/internal/note"
)

const (
	repeatedAlarm = "repeated effects of " // The subscription's name follows this prefix.
	repeatedFor   = time.Hour              // how long the alarm lasts
)

func (a *alarms) alarmRepeated(n note.Repeated) {
	q := a.subs.byGeneration[n.Generation]
	if q == nil || q.Linked {
		return
	}
	name := q.Config.Name
	a.logger.Warn("a subscription may have repeated the effects of a request", "subscription", name, "position", uint64(n.First), "retry", uint64(n.Retry))
	text := fmt.Sprintf("subscription %q may have repeated the effects of a request, because it handled a retry "+
		"without responding; check for duplicate work. The leader's log names all such requests", name)
	core.AlarmAbout(core.Subscriptions, name, text).Raise(a.node, repeatedAlarm+name)
	q.warnings.repeatedUntil = a.node.Now() + int64(repeatedFor)
}

// clearRepeated clears the expired alarms about repeated effects.
func (a *alarms) clearRepeated(now int64) {
	var lasting []string
	for name, q := range a.subs.queues {
		if now < q.warnings.repeatedUntil {
			lasting = append(lasting, repeatedAlarm+name)
		}
	}
	a.node.ClearAlarms(repeatedAlarm, lasting)
}
