package cron

import (
	"container/heap"
	"time"
)

// job is something that the leader does at a time: a schedule, or a backfill of one.
type job struct {
	name        string
	incarnation uint64
	revision    uint64
	plan        *plan
	// past are the plans by which it fires for times that had come before a change, the
	// oldest first; paused: there are none by plan.
	past   []pastPlan
	paused bool
	// outdated: next differs from the plan, as when a zone has other rules.
	outdated bool
	// wake is when to look at it, in cluster time.
	wake int64
	// at is its index in the queue, -1: not there.
	at int
	// busy: an advance of it is on its way.
	busy bool
	// proposed is the value that through will have when all advances on their way are applied.
	proposed int64

	// Of a schedule.
	through, next, due int64
	left               uint64
	backfills          map[uint64]*job
	blocker            awaited // the last run that blocked a fire

	// Of a backfill.
	batch    uint64
	backfill backfillRow
}

// advance works out the advance that is due at a time.
func (j *job) advance(now int64) advance {
	if j.batch != 0 {
		return j.advanceBackfill()
	}
	a := advance{incarnation: j.incarnation, revision: j.revision, from: j.next, through: j.through}
	if j.next != 0 && !j.outdated {
		a.missed, a.fires = j.dueAt(now)
		if j.left != 0 && uint64(len(a.fires)) > j.left {
			a.fires = a.fires[:j.left]
		}
		a.fires = a.fires[:min(len(a.fires), j.most(maxFires))]
		if a.missed.count > 0 {
			a.through = a.missed.to
		}
		if n := len(a.fires); n > 0 {
			a.through = a.fires[n-1]
		}
	}
	a.through, a.next, a.due, a.ended = j.after(a.through)
	return a
}

// most is how many of so many fires are made in one operation, each of which may have
// several changes.
func (j *job) most(fires int) int { return max(1, fires/j.changes()) }

// changes is how many events the next fire appends at most.
func (j *job) changes() int { return j.planAt(j.next).spec.action.changes() }

// maxBackfilled bounds a backfill's fires in one operation, so that the schedules due now
// have their turn.
const maxBackfilled = 50

func (j *job) advanceBackfill() advance {
	a := advance{incarnation: j.incarnation, revision: j.revision, batch: j.batch, from: j.backfill.cursor, through: j.backfill.to}
	after, most := j.backfill.cursor, j.most(maxBackfilled)
	if _, lasts := j.plan.spec.action.(lasting); lasts && !j.backfill.together(j.plan.spec) {
		most = 1 // the next waits for its end
	}
	for len(a.fires) < most {
		t, ok := j.plan.next(time.Unix(0, after))
		if after = t.UnixNano(); !ok || after > j.backfill.to {
			a.ended = true
			return a
		}
		a.fires = append(a.fires, after)
	}
	a.through = after
	return a
}

// queue has the jobs, the one that is to be looked at first at the top. It implements
// heap.Interface.
type queue []*job

func (q queue) Len() int           { return len(q) }
func (q queue) Less(i, j int) bool { return q[i].wake < q[j].wake }
func (q queue) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].at, q[j].at = i, j
}

// Push implements heap.Interface.
func (q *queue) Push(x any) {
	j := x.(*job) // only jobs are pushed
	j.at = len(*q)
	*q = append(*q, j)
}

// Pop implements heap.Interface.
func (q *queue) Pop() any {
	last := len(*q) - 1
	j := (*q)[last]
	(*q)[last] = nil
	*q = (*q)[:last]
	j.at = -1
	return j
}

// put has a job looked at at a time.
func (q *queue) put(j *job, wake int64) {
	j.wake = wake
	if j.at < 0 {
		heap.Push(q, j)
	} else {
		heap.Fix(q, j.at)
	}
}

func (q *queue) remove(j *job) {
	if j.at >= 0 {
		heap.Remove(q, j.at)
	}
}

// awaited is the run whose end a fire waits for, and since when this leader knows of that.
type awaited struct {
	run   run
	since int64
}
