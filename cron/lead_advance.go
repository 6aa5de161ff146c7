package cron

import (
	"cmp"
	"container/heap"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/outage"
	"github.com/edri-io/edri/internal/format/ops"
)

// maxOrdered bounds the memory for sorting overdue fires. Beyond this number, each further schedule adds at most
// maxFires fires, and its other fires follow later.
const maxOrdered = 100_000

// proposal is an advance that the leader is about to propose.
type proposal struct {
	advance
	job     *job
	order   int64 // the time by which the proposals of all jobs are sorted
	changes int   // how many events the advance appends at most
	last    bool  // the job has no later proposal
}

// advance proposes all advances that are due, and reports whether there were any. It sorts the fires of all
// schedules by their nominal times. So if two schedules write one key, the latest time also wins after an outage.
func (l *leader) advance() bool {
	now := l.node.Now()
	var list []proposal
	for len(l.queue) > 0 && l.queue[0].wake <= now {
		j := l.queue[0]
		heap.Pop(&l.queue)
		list = j.appendDue(list, now)
		final := &list[len(list)-1]
		final.last = true
		j.busy, j.proposed = true, final.through
	}
	slices.SortStableFunc(list, func(a, b proposal) int { return cmp.Compare(a.order, b.order) })
	for rest := list; len(rest) > 0; {
		rest = l.propose(rest)
	}
	return len(list) > 0
}

// propose makes one operation of as many proposals as fit, and returns the remaining proposals.
func (l *leader) propose(list []proposal) []proposal {
	var advances []advance
	var jobs []*job
	changes := 0
	for _, p := range list[:min(len(list), maxAdvanced)] {
		changes += p.changes
		if changes > maxFires && len(advances) > 0 {
			break
		}
		advances = append(advances, p.advance)
		if p.last {
			jobs = append(jobs, p.job)
		}
	}
	count := len(advances)
	l.node.Enqueue(ops.AdvanceSchedules, encodeAdvances(advances), func(err *event.Error) {
		if err != nil && !outage.MayBePlanned(err) {
			l.logger.Warn("schedules that are due wait", "count", count, "error", err)
		}
		l.inbox.Add(outcome{jobs})
	})
	return list[count:]
}

// appendDue appends at least one proposal for a job that is due. Each proposal begins where the previous proposal
// ends, so it has no effect unless the previous proposal was applied.
func (j *job) appendDue(list []proposal, now int64) []proposal {
	if j.batch != 0 {
		a := j.advance(now)
		return append(list, proposal{advance: a, job: j, order: now, changes: len(a.fires) * j.changes()})
	}
	ahead := *j // the job as it will be after the proposals so far
	for {
		a := ahead.advance(now)
		for _, part := range j.split(a) {
			order := part.through
			if len(part.fires) > 0 {
				order = part.fires[0]
			}
			list = append(list, proposal{advance: part, job: j, order: order, changes: len(part.fires) * ahead.changes()})
		}
		if ahead.left != 0 {
			ahead.left -= uint64(len(a.fires))
			if ahead.left == 0 {
				return list
			}
		}
		if a.next == 0 || a.next == a.from || a.due > now || len(list) >= maxOrdered {
			return list
		}
		ahead.through, ahead.next, ahead.due = a.through, a.next, a.due
		ahead.outdated = false
	}
}

// split divides a schedule's advance into advances that have at most one fire each.
func (j *job) split(a advance) (parts []advance) {
	for len(a.fires) > 1 {
		first := a
		first.fires = a.fires[:1]
		first.through, first.next, first.due, first.ended = j.after(a.fires[0])
		parts = append(parts, first)
		a.from, a.missed, a.fires = first.next, missed{}, a.fires[1:]
	}
	return append(parts, a)
}
