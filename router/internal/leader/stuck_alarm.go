package leader

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// A subscription is stuck if it has waiting events and finishes none for the duration stuckAfter. It then raises an
// alarm, unless it is paused.
//
// If a member is still on an event's first attempt, the alarm comes later by ack_wait. It does not wait for the attempt
// to end, because a hanging handler may extend its timeout forever.
//
// The alarm ends when no event waits, or after steady progress for the duration recoveredAfter. Progress is steady if
// no pause lasts that long.
const (
	stuckAfter     = 5 * time.Minute
	recoveredAfter = 1 * time.Minute
	// maxAlarms limits how many subscriptions get their own alarm. One additional alarm counts the rest.
	maxAlarms  = 20
	stuckAlarm = "backlog of " // The subscription's name follows this prefix.
)

// progress tracks a subscription's progress between periodic checks, to detect that it is stuck. Times are in cluster
// time.
type progress struct {
	finished uint64 // the number of finished events, which the queue increments
	seen     uint64 // the number of finished events at the last check
	last     int64  // when a check last found progress or no waiting events; 0 before the first check
	steady   int64  // when the current period of uninterrupted progress began
	since    int64  // when the queue got stuck, or 0 if it is not stuck
}

// look checks a subscription's progress, and records whether the subscription is stuck.
func (p *progress) look(now int64, waits bool, grace func() time.Duration) {
	switch {
	case !waits || p.last == 0:
		p.last, p.since = now, 0
	case p.finished != p.seen:
		if now-p.last >= int64(recoveredAfter) {
			p.steady = now
		}
		p.last = now
		if now-p.steady >= int64(recoveredAfter) {
			p.since = 0
		}
	case p.since == 0 && now-p.last >= int64(stuckAfter) && now-p.last-int64(stuckAfter) >= int64(grace()):
		p.since = p.last
	}
	p.seen = p.finished
}

// waits reports whether the subscription has unfinished events that members could handle.
func (q *queue) waits() bool {
	held, _ := q.held() // Events behind dead letters wait for an operator; see checkHeldBack.
	return !q.Paused && (len(q.open) > held+q.in[statePostponed] || q.more || len(q.ahead) > 0)
}

// grace returns the extra time before the subscription counts as stuck. It is ack_wait if a member is working on an
// event's first attempt, and 0 otherwise.
func (q *queue) grace() time.Duration {
	if q.in[stateLeased] == 0 {
		return 0
	}
	for _, it := range q.open {
		if it.state == stateLeased && it.attempts == 0 {
			return q.Config.AckWait
		}
	}
	return 0
}

// checkStuck raises an alarm for each subscription that has waiting events, but has finished none for a long time.
func (a *alarms) checkStuck(now int64) error {
	var stuck []*queue
	for _, q := range a.subs.queues {
		q.progress.look(now, q.waits(), q.grace)
		if q.progress.since != 0 {
			stuck = append(stuck, q)
		}
	}
	slices.SortFunc(stuck, func(a, b *queue) int {
		return cmp.Or(cmp.Compare(a.progress.since, b.progress.since), cmp.Compare(a.Config.Name, b.Config.Name))
	})
	var told []string
	if len(stuck) > 0 {
		v := a.node.View()
		defer v.Close()
		for _, q := range stuck[:min(len(stuck), maxAlarms)] {
			what, err := q.tellOldest(v)
			if err != nil {
				return err
			}
			told = append(told, stuckAlarm+q.Config.Name)
			public := q.stuckSince() + "; " + q.tellMembers()
			core.PrivateAlarm{
				Text: q.stuckSince() + what + "; " + q.tellMembers(), Public: public, Logged: public,
				Object: core.Subscriptions, Name: q.Config.Name,
			}.Raise(a.node, told[len(told)-1])
		}
	}
	if others := len(stuck) - len(told); others > 0 {
		told = append(told, stuckAlarm) // The summary alarm's subject is the prefix without a name.
		a.node.Alarm(stuckAlarm, plural.Count(others, "more subscription is", "more subscriptions are")+" stuck")
	}
	a.node.ClearAlarms(stuckAlarm, told)
	return nil
}

func (q *queue) stuckSince() string {
	return fmt.Sprintf("subscription %q has been stuck since %s: events wait", q.Config.Name,
		time.Unix(0, q.progress.since).UTC().Format(time.RFC3339))
}

func (q *queue) tellMembers() string {
	members := fmt.Sprintf("%s %d of %d pending events", plural.Count(q.memberCount(), "member has", "members have"), q.in[stateLeased], len(q.open))
	// If the subscription has a target, such as a push URL, its members are the nodes. The message then names the
	// target instead.
	switch target := !q.Config.Target.IsZero(); {
	case target && q.memberCount() == 0:
		members = "its target takes no events"
	case target:
		members = fmt.Sprintf("its target has %d of %d pending events", q.in[stateLeased], len(q.open))
	case q.memberCount() == 0:
		members = "it has no members"
	}
	if q.full() {
		members += ", and max_pending blocks new deliveries"
	}
	return members
}

// tellOldest returns the part of the alarm's message that names the oldest event and its ordering key.
func (q *queue) tellOldest(v *core.View) (string, error) {
	oldest := q.oldestOpen()
	if oldest == 0 {
		return fmt.Sprintf(" from position %d on", q.matched+1), nil
	}
	what := fmt.Sprintf(", the oldest at position %d", oldest)
	rec, err := v.Journal().Get(oldest)
	if err != nil {
		if event.CodeOf(err) == event.CodeCompacted {
			err = nil // Retention or a purge has deleted the event, so the leader will skip it.
		}
		return what, err
	}
	h, err := event.ScanHeader(rec.Event)
	if err != nil {
		return "", err
	}
	if p := q.heldBy(q.open[oldest]); p != 0 {
		what = fmt.Sprintf("%s, held back behind the dead letter at position %d", what, p)
	} else if key := q.order.Of(&rec, &h); len(key) > 0 {
		what = fmt.Sprintf("%s, which blocks its ordering key %q", what, key)
	}
	return what, nil
}
