package engine

import (
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	queueAlarm = "queue " // the alarm's subject is this prefix and the queue's name
	// A queue with waiting work counts as stuck if it starts nothing for stuckAfter plus the period of its rate limit.
	stuckAfter = 5 * time.Minute
)

// lastGrant is used to detect a stuck queue. It records how many runs and steps the queue has started. It also records
// since when that number has stayed the same although work was waiting.
type lastGrant struct {
	granted uint64
	since   int64
}

// noteGrants records when each queue last let a run or a step start, so that stuck queues can be detected. It covers
// only the queues that have waiting work and are not paused.
func (t *troubles) noteGrants(list []run.QueueStatus, now int64) {
	before := t.grants
	t.grants = map[string]lastGrant{}
	for _, q := range list {
		if q.Waiting == 0 || q.Paused {
			continue
		}
		last, ok := before[q.Name]
		if !ok || last.granted != q.Granted {
			last = lastGrant{q.Granted, now}
		}
		t.grants[q.Name] = last
	}
}

// stuckAt returns the time at which a queue counts as stuck if it lets no further work start. A queue whose setting
// alarm_after is above the default is expected to be slow, and never counts as stuck.
func (t *troubles) stuckAt(q run.QueueStatus) int64 {
	last, ok := t.grants[q.Name]
	if !ok || int64(q.Limits.AlarmAfter) > queuerows.DefaultAlarmAfter {
		return math.MaxInt64
	}
	return rows.Later(last.since, int64(stuckAfter+q.Limits.Per))
}

// checkQueueAlarms raises an alarm for each queue whose work has waited too long, or that is stuck or nearly full.
// It reads two rows of each queue, whatever its backlog.
func (d *dispatcher) checkQueueAlarms(now int64) error {
	v := d.node.View()
	defer v.Close()
	list, err := queues.List(v)
	d.troubles.noteGrants(list, now)
	var told []string
	for _, q := range list {
		var what string
		stuck := d.troubles.stuckAt(q)
		switch due := rows.Later(q.Oldest.UnixNano(), int64(q.Limits.AlarmAfter)); {
		case q.Waiting == 0 || len(told) == maxAlarms:
			continue
		case (q.Waiting+q.Suspended)*10 >= uint64(q.Limits.MaxWaiting)*9:
			what = fmt.Sprintf("and it refuses work from %d on", q.Limits.MaxWaiting)
		case now >= due:
			what = fmt.Sprintf("the oldest for more than %v", q.Limits.AlarmAfter)
		case now >= stuck:
			what = fmt.Sprintf("and none has got a permit for more than %v", stuckAfter)
		default:
			d.troubles.alarmCheck.at(min(due, stuck), alarmInterval)
			continue
		}
		told = append(told, queueAlarm+q.Name)
		text := fmt.Sprintf("queue %s: %s, %s; edri queues show names its limits and busiest keys",
			q.Name, plural.Count(q.Waiting, "run or step waits", "runs and steps wait"), what)
		core.AlarmAbout(core.Queues, q.Name, text).Raise(d.node, queueAlarm+q.Name)
	}
	d.node.ClearAlarms(queueAlarm, told)
	return err
}
