package engine

import (
	"fmt"

	"github.com/edri-io/edri/event"
)

const queueAlarm = "queue " // and its name

// judgeQueues raises an alarm for each queue whose work has waited too long, or that is nearly full. It reads
// two rows of each queue, whatever its backlog.
func (d *dispatcher) judgeQueues(now int64) error {
	v := d.node.View()
	defer v.Close()
	list, err := Queues(v)
	var told []string
	for _, q := range list {
		var what string
		switch due := later(q.Oldest.UnixNano(), int64(q.Limits.AlarmAfter)); {
		case q.Waiting == 0 || len(told) == maxTroublesTold:
			continue
		case (q.Waiting+q.Suspended)*10 >= uint64(q.Limits.MaxWaiting)*9:
			what = fmt.Sprintf("and it refuses work from %d on", q.Limits.MaxWaiting)
		case now >= due:
			what = fmt.Sprintf("the oldest for more than %v", q.Limits.AlarmAfter)
		default:
			d.troubles.judging.at(due, judgeEvery)
			continue
		}
		told = append(told, queueAlarm+q.Name)
		d.node.Alarm(queueAlarm+q.Name, fmt.Sprintf("queue %s: %s, %s; edri queues show names its limits and busiest keys",
			q.Name, event.FormatCount(q.Waiting, "run or step waits", "runs and steps wait"), what))
	}
	d.node.ClearAlarms(queueAlarm, told)
	return err
}
