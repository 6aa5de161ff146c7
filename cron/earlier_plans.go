package cron

import (
	"math"
	"time"
)

// pastPlan is a plan up to a change, included; without a plan the schedule was paused.
type pastPlan struct {
	*plan
	until int64
}

// newPast compiles the earlier specs of a schedule that was made at a time.
func newPast(list []earlier, created time.Time) ([]pastPlan, error) {
	var past []pastPlan
	for i := range list {
		e := &list[i]
		p := pastPlan{until: e.until}
		if !e.paused {
			if e.spec.end == 0 || e.spec.end > e.until {
				e.spec.end = e.until
			}
			var err error
			if p.plan, err = newPlan(&e.spec, created); err != nil {
				return nil, err
			}
		}
		past = append(past, p)
	}
	return past, nil
}

// planAt returns the plan by which a schedule fires for a time.
func (j *job) planAt(nominal int64) *plan {
	for _, p := range j.past {
		if nominal <= p.until && p.plan != nil {
			return p.plan
		}
	}
	return j.plan
}

// after returns up to where there is nothing after a time, the time that comes then and when
// the schedule fires for it: 0 while it is paused. ended: there is none.
func (j *job) after(last int64) (through, next, due int64, ended bool) {
	through = last
	for _, p := range j.past {
		if p.until <= through {
			continue
		}
		if p.plan != nil {
			if t, ok := p.next(time.Unix(0, through)); ok {
				return through, t.UnixNano(), p.due(j.incarnation, t.UnixNano()), false
			}
		}
		through = p.until
	}
	if j.paused {
		return through, 0, 0, false
	}
	t, ok := j.plan.next(time.Unix(0, through))
	if !ok {
		return through, 0, 0, true
	}
	return through, t.UnixNano(), j.plan.due(j.incarnation, t.UnixNano()), false
}

// dueAt returns which of the schedule's times are missed now, and which are fired for. They
// are of one plan.
func (j *job) dueAt(now int64) (missed, []int64) {
	p := j.planAt(j.next)
	o := p.overdueAt(j.incarnation, j.next, now)
	if len(j.past) == 0 || len(o.counted) == 0 {
		return p.spec.decide(o, now)
	}
	// Those that came due in a pause are missed, and told so.
	due, n := j.due, 0
	lost := j.pausedAt(due)
	for ; n < len(o.counted); n++ {
		if due = max(due, p.due(j.incarnation, o.counted[n])); j.pausedAt(due) != lost {
			break
		}
	}
	if n < len(o.counted) {
		o = overdue{counted: o.counted[:n]}
	}
	if !lost {
		return p.spec.decide(o, now)
	}
	return missed{from: o.counted[0], to: o.counted[n-1], count: uint64(n), more: o.more}, nil
}

// pausedAt reports whether the schedule was, or is, paused at a time.
func (j *job) pausedAt(t int64) bool {
	since := int64(math.MinInt64)
	for _, p := range j.past {
		if t > since && t <= p.until {
			return p.plan == nil
		}
		since = p.until
	}
	return j.paused
}
