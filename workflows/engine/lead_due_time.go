package engine

import (
	"math"
	"time"
)

// dueTime schedules a recurring job of the leader, with a minimum interval between executions. The job becomes due
// after a change (dueTime.changed) or at a requested time (dueTime.at). Otherwise it does not run, and the leader's
// loop can sleep. The zero value is due immediately.
type dueTime struct {
	last, next int64 // the times of the job's last and next execution, by the cluster's clock
}

// at schedules the job for the given time, unless it is already scheduled earlier. The duration is the minimum interval
// between two executions.
func (r *dueTime) at(due int64, every time.Duration) {
	r.next = min(r.next, max(due, r.last+int64(every)))
}

// changed schedules the job for the earliest time that the minimum interval allows.
func (r *dueTime) changed(every time.Duration) { r.at(0, every) }

// begin reports whether the job is due. If so, it clears the schedule, and the caller must do the job.
func (r *dueTime) begin(now int64) bool {
	if now < r.next {
		return false
	}
	r.last, r.next = now, math.MaxInt64
	return true
}
