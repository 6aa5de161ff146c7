package explain

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// ScheduleState is how a schedule is in one word.
func ScheduleState(s client.Schedule) string {
	switch {
	case s.Ended:
		return "ended"
	case s.Paused:
		return "paused"
	}
	return "active"
}

// ScheduleTimes says in short when a schedule fires.
func ScheduleTimes(s client.ScheduleSpec) string {
	switch {
	case s.Every != 0:
		return "every " + event.FormatDays(s.Every)
	case !s.At.IsZero():
		return "at " + Time(s.At)
	case s.Zone != "":
		return s.Cron + " " + s.Zone
	}
	return s.Cron
}

// ScheduleAction is the kind of a schedule's action in one word.
func ScheduleAction(a client.ScheduleAction) string {
	switch {
	case a.Start != nil:
		return "start"
	case a.Keys != nil:
		return "keys"
	case a.Request:
		return "request"
	}
	return "append"
}

// OverlapText is the policy that holds for actions with an end.
func OverlapText(o client.Overlap) string { return cmp.Or(o, client.OverlapSkip).String() }

// ScheduleSettings says when a schedule fires, and what it does.
func ScheduleSettings(spec client.ScheduleSpec) (f Facts) {
	e := spec.Action.Event
	f.add("when", ScheduleTimes(spec))
	f.add("not on", strings.Join(spec.ExcludeDates, ", "))
	f.add("not at", strings.Join(spec.ExcludeCron, ", "))
	f.add("jitter", UnlessNone(spec.Jitter))
	if !spec.Start.IsZero() {
		f.add("start", Time(spec.Start))
	}
	if !spec.End.IsZero() {
		f.add("end", Time(spec.End))
	}
	f.add("does", strings.TrimSpace(ScheduleAction(spec.Action)+" "+e.Type))
	f.add("stream", spec.Action.Stream)
	if r := spec.Action.Start; r != nil {
		f.add("workflow", r.Type)
		f.add("run", r.ID)
		f.add("input", string(r.Input))
		if r.Priority != 0 {
			f.add("priority", fmt.Sprint(r.Priority))
		}
	}
	if t := spec.Action.Keys; t != nil {
		f.add("if", joined(t.If))
		f.add("then", joined(t.Then))
		f.add("else", joined(t.Otherwise))
	}
	if spec.Action.Request {
		f.add("within", event.FormatDays(spec.Action.Timeout))
	}
	if spec.Action.Request || spec.Action.Start != nil {
		f.add("overlap", OverlapText(spec.Overlap))
	}
	f.add("catch-up", spec.CatchUp)
	f.add("catch-up window", UnlessNone(spec.CatchUpWindow))
	return f
}

func joined[T fmt.Stringer](list []T) string {
	texts := make([]string, len(list))
	for i, x := range list {
		texts[i] = x.String()
	}
	return strings.Join(texts, ", ")
}

// MostBackfillTimes is how many times BackfillTimes returns at most.
const MostBackfillTimes = 1000

// BackfillTimes returns the first times for which a backfill of a range fires, and a summary of them.
func BackfillTimes(ctx context.Context, c *client.Client, name string, from, to time.Time) (times []time.Time, summary string, err error) {
	if times, err = c.PreviewSchedule(ctx, name, from.Add(-time.Nanosecond), MostBackfillTimes); err != nil {
		return nil, "", err
	}
	times = slices.DeleteFunc(times, func(t time.Time) bool { return t.After(to) })
	switch n := len(times); n {
	case 0:
		return nil, "the schedule has no time in this range", nil
	case MostBackfillTimes:
		return times, fmt.Sprintf("at least %d times, the first %s", n, Time(times[0])), nil
	default:
		return times, fmt.Sprintf("%s, the first %s, the last %s", plural.Count(n, "time"), Time(times[0]), Time(times[n-1])), nil
	}
}

// NextTimes returns up to n times at which a schedule will fire, within its limit.
func NextTimes(ctx context.Context, c *client.Client, s client.Schedule, n int) (times []time.Time, err error) {
	count := n
	if s.Spec.Limit > 0 {
		count = int(min(s.Left, uint64(n)))
	}
	if count > 0 {
		if times, err = c.PreviewSchedule(ctx, s.Name, time.Time{}, count); err != nil {
			return nil, err
		}
	}
	if !s.Next.IsZero() && s.Next.Before(time.Now()) {
		times = append([]time.Time{s.Next}, times[:min(len(times), n-1)]...) // its jitter is not over
	}
	return times, nil
}

// Fired describes the outcome of a fire that has not failed.
func Fired(f client.Fired) string {
	switch {
	case f.Reason == client.ReasonConditions && f.Position == 0:
		return "the " + f.Reason
	case f.Reason == client.ReasonConditions:
		return fmt.Sprintf("position %d: the %s", f.Position, f.Reason)
	case f.Reason != "":
		return "not fired: " + f.Reason
	}
	return fmt.Sprintf("position %d", f.Position)
}
