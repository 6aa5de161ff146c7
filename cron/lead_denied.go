package cron

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	deniedAlarm = "denied schedule " // and its name
	// maxDenied is how many schedules have this alarm at most.
	maxDenied = 100
)

// raiseDenied raises the alarm of a schedule whose action lacks a right.
func (l *leader) raiseDenied(n noteDenied) {
	if _, known := l.denied[n.name]; !known && len(l.denied) >= maxDenied {
		return
	}
	l.denied[n.name] = n
	what := fmt.Sprintf("schedule %s is blocked by a missing permission: its last action was refused", n.name)
	core.PrivateAlarm{Text: what + "; " + n.reason, Public: what, Object: core.Schedules, Name: n.name}.Raise(l.node, deniedAlarm+n.name)
}

// judgeDenied clears the alarms of schedules that have fired since, or were changed, paused or deleted.
func (l *leader) judgeDenied() error {
	for name, n := range l.denied {
		v := l.node.View()
		s, err := ScheduleOf(v, name)
		v.Close()
		if err != nil && event.CodeOf(err) != event.CodeNotFound {
			return err
		}
		if s.Incarnation != n.incarnation || s.Revision > n.revision || s.Fired > n.fired || s.Paused {
			delete(l.denied, name)
			l.node.ClearAlarm(deniedAlarm + name)
		}
	}
	return nil
}

// clearDenied clears all these alarms. The next leader raises them again when the schedules fire.
func (l *leader) clearDenied() {
	for name := range l.denied {
		l.node.ClearAlarm(deniedAlarm + name)
	}
}
