package cron

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// A canceled run may clean up for as long as it likes, and with the policy cancel-other the
// next run of the schedule waits for its end. People hear of that after a while.
const (
	replaceAlarm = "schedules"
	judgeEvery   = 5 * time.Second
	replaceLong  = 5 * time.Minute
	// maxReplacing is how many schedules the leader watches for that.
	maxReplacing = 1000
)

// replaces reports whether a fire of the schedule waits for the end of canceled runs.
func (s *Schedule) replaces() bool { return s.Buffered > 0 && s.spec.overlap == overlapCancelOther }

// replaces begins to watch a schedule.
func (l *leader) replaces(name string) {
	if _, known := l.replacing[name]; !known && len(l.replacing) < maxReplacing {
		l.replacing[name] = awaited{since: l.node.Now()}
	}
}

// judge raises the alarm while a canceled run takes long to end.
func (l *leader) judge() error {
	now := l.node.Now()
	if now < l.nextJudge {
		return nil
	}
	l.nextJudge = now + int64(judgeEvery)
	if err := l.judgeAlarms(); err != nil {
		return err
	}
	late, first := 0, Schedule{}
	if len(l.replacing) > 0 {
		v := l.node.View()
		defer v.Close()
		for name := range l.replacing {
			s, err := l.watch(v, name, now)
			if err != nil {
				return err
			}
			if a, waits := l.replacing[name]; !waits || now-a.since < int64(replaceLong) {
				continue
			}
			late++
			if late == 1 || name < first.Name {
				first = s
			}
		}
	}
	if late == 0 {
		l.node.ClearAlarm(replaceAlarm)
		return nil
	}
	what := fmt.Sprintf("%s waited %v for a canceled run to end; the first schedule is %s, its run ",
		plural.Count(late, "schedule has", "schedules have"), replaceLong, first.Name)
	core.PrivateAlarm{
		Text:   what + "is " + first.spec.runs(first.Name) + ": edri workflow terminate ends it at once",
		Object: core.Schedules, Name: first.Name, Public: what + "goes on",
	}.Raise(l.node, replaceAlarm)
	return nil
}

// watch looks at how a schedule stands, and for which run it waits.
func (l *leader) watch(v *core.View, name string, now int64) (Schedule, error) {
	s, err := ScheduleOf(v, name)
	if event.CodeOf(err) == event.CodeNotFound || err == nil && !s.replaces() {
		delete(l.replacing, name)
		return s, nil
	}
	if err != nil {
		return s, err
	}
	open, err := firstRunning(v, s.Incarnation)
	a := l.replacing[name]
	switch {
	case open == run{}:
		a.since = now // the fire waits for the run of a backfill, which is not canceled
	case open != a.run && a.run != run{}:
		a.since = now // that one has ended, and the next was canceled too
	}
	a.run = open
	l.replacing[name] = a
	return s, err
}
