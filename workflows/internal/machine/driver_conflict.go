package machine

import (
	"cmp"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/managers"
)

// If another writer changes a decider's stream before a step's commit, the worker repeats the step's attempt. The
// history has no record of that, so the attempt keeps its number, and replays do not depend on it.

// maxConflictTime limits the repeats of a step without a timeout, which may conflict with its own writes for ever.
const maxConflictTime = 5 * time.Minute

// isDecidersConflict reports whether the cluster has refused an event of a decider, because its stream has changed.
func isDecidersConflict(appends []managers.Append, err *event.Error) bool {
	return err.Code == event.CodeRevisionConflict && slices.ContainsFunc(appends, func(a managers.Append) bool {
		_, isDecided := a.Event.Extensions[event.AttrDecided]
		return isDecided && a.Stream == err.Stream && a.Expected == err.Expected
	})
}

// repeatAfterConflict runs a step's attempt again if its result has met a decider's conflict. It returns false if the
// result is to be recorded.
func (d *Driver) repeatAfterConflict(o *Op, res *Result) bool {
	if res.repeated { // a refused commit has brought the result back
		return true
	}
	if !res.conflicted || o.step.Once() || o.canceled {
		return false
	}
	options := &o.step.Options
	since := cmp.Or(res.FirstBegan, res.Began)
	limit := cmp.Or(options.StartToClose, maxConflictTime)
	if options.ScheduleToClose > 0 {
		limit = min(limit, o.asked.Add(options.ScheduleToClose).Sub(since))
	}
	pause := timing.AfterConflict(d.clock.Now().Sub(since), limit)
	if pause == 0 {
		return false
	}
	res.repeated = true
	if !d.draining { // otherwise the next worker runs the step
		d.repeat(o, res, pause, since)
	}
	return true
}
