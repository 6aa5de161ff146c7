package cron

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	scheduleAlarm = "denied schedule " // and its name
	// maxAlarms is how many schedules have this alarm at most.
	maxAlarms = 100
	// blockedLong is how long one run may block the fires of its schedule without an alarm.
	blockedLong = time.Hour
)

// blocked raises an alarm if the run that has just blocked a fire also blocked a fire at least blockedLong ago.
func (l *leader) blocked(name string) error {
	j := l.byName[name]
	if j == nil {
		return nil
	}
	v := l.node.View()
	defer v.Close()
	open, err := firstRunning(v, j.incarnation)
	if err != nil || open == (run{}) {
		return err
	}
	now := l.node.Now()
	if j.blocker.run != open {
		j.blocker = awaited{run: open, since: now}
	}
	if now-j.blocker.since < int64(blockedLong) {
		return nil
	}
	s, err := ScheduleOf(v, name)
	if event.CodeOf(err) == event.CodeNotFound {
		return nil
	}
	if err != nil {
		return err
	}
	detail := fmt.Sprintf("the request is at position %d", open.number)
	if open.kind == actionStart {
		detail = "the run is " + s.spec.runs(name)
	}
	l.raiseAlarm(noteAlarm{
		name: name, problem: problemBlocked, detail: detail, blocker: open,
		incarnation: j.incarnation, revision: j.revision, fired: s.Fired,
	})
	return nil
}

// raiseAlarm raises the alarm of a schedule. It replaces an earlier alarm of that schedule.
func (l *leader) raiseAlarm(n noteAlarm) {
	if _, known := l.alarms[n.name]; !known && len(l.alarms) >= maxAlarms {
		return
	}
	l.alarms[n.name] = n
	what := fmt.Sprintf("schedule %s %s", n.name, n.problem)
	core.PrivateAlarm{Text: what + "; " + n.detail, Public: what, Object: core.Schedules, Name: n.name}.Raise(l.node, scheduleAlarm+n.name)
}

// judgeAlarms clears the alarms of schedules that have fired since, or were changed, paused or deleted.
// It also clears an alarm whose blocking run has ended. The alarm about an unanswered request outlasts fires.
func (l *leader) judgeAlarms() error {
	for name, n := range l.alarms {
		v := l.node.View()
		s, err := ScheduleOf(v, name)
		var open run
		if err == nil && n.blocker != (run{}) {
			open, err = firstRunning(v, s.Incarnation)
		}
		v.Close()
		if err != nil && event.CodeOf(err) != event.CodeNotFound {
			return err
		}
		over := s.Revision > n.revision || s.Fired > n.fired || s.Paused || open != n.blocker
		if s.Incarnation == n.incarnation && n.problem != problemNoAnswer && !over {
			continue
		}
		if s.unanswered {
			l.raiseAlarm(unansweredAlarm(name, s.Incarnation))
			continue
		}
		delete(l.alarms, name)
		l.node.ClearAlarm(scheduleAlarm + name)
	}
	return nil
}

// clearAlarms clears all these alarms. The next leader raises them again when the schedules fire.
func (l *leader) clearAlarms() {
	for name := range l.alarms {
		l.node.ClearAlarm(scheduleAlarm + name)
	}
}
