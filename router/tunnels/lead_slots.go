package tunnels

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/internal/views"
)

const (
	// idleTime is how long a tunnel must have no connected caller and no commit before the leader may suspend it. A
	// suspended tunnel loses its handler, which makes room for another tunnel.
	idleTime = 5 * time.Second
	// suspendedTime is how long a tunnel may stay suspended before it is closed. Otherwise suspended tunnels would
	// accumulate until maxOpen is reached.
	suspendedTime = time.Hour
	// If a worker has no room for new tunnels, the leader suspends 1/spareShare of its idle tunnels at once. So the
	// next callers find room too.
	spareShare = 10
	// If no worker has room for a tunnel for the duration fullTime, the leader raises an alarm that lasts for
	// alarmTime.
	fullTime  = 10 * time.Second
	alarmTime = time.Minute
	fullAlarm = "tunnels of " // The subscription's name follows this prefix.
	// maxLooked limits how many waiting tunnels, and how many suspended tunnels, one check handles.
	maxLooked = 1000
)

// alarmer is the part of a consensus.Node that raises alarms. A Leader need not implement it.
type alarmer interface {
	Alarm(subject, what string)
	ClearAlarms(kind string, keep []string)
}

// The type slots makes room for new tunnels when workers are full. It suspends idle tunnels whose messages are stored,
// because another handler can continue them later. Only the leader's loop uses it.
type slots struct {
	relay *relay
	node  Leader
	// This map keeps the leader from making room twice after a full worker has refused a tunnel. For each waiting
	// tunnel, it has the time of the last refusal that the leader acted on.
	relieved map[event.Position]int64
	// A full worker has refused these tunnels, and the next check retries them. By then the handlers of the suspended
	// tunnels have stopped, so there is room.
	retries []refusal
	alarms  map[string]time.Time // the end time of each alarm, by subject
}

// tunnelSnapshot is a tunnel's state at the moment when the leader checks which tunnels to suspend or resume.
type tunnelSnapshot struct {
	*Tunnel
	quiet      time.Duration // the time since the stored tunnel or its connections last changed
	callerAway bool
}

func (t *tunnel) snapshotAt(now time.Time) tunnelSnapshot {
	return tunnelSnapshot{t.Tunnel, now.Sub(t.touched), t.ends[caller] == nil}
}

// awaitsCaller reports whether the tunnel is only waiting for its disconnected caller. That is the case if the handler
// has processed all stored messages, and the caller may still send more.
func (t tunnelSnapshot) awaitsCaller() bool {
	in, _ := t.Written()
	return t.Kept && t.callerAway && !in.Closed && t.Mark.Read == in.Frames
}

func (t tunnelSnapshot) isIdle() bool {
	return t.State == stateAttached && t.awaitsCaller() && t.quiet >= idleTime
}

// survey lists the tunnels that the leader must consider when it makes room at the workers.
type survey struct {
	waiting []tunnelSnapshot // tunnels that wait for a handler
	due     []tunnelSnapshot // suspended tunnels that must be resumed or closed
	served  map[string]bool  // the subscriptions with attached tunnels
	freed   map[string]int   // the number of recently ended tunnels, for each subscription with suspended tunnels
}

func (r *relay) survey(now time.Time) survey {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := survey{served: map[string]bool{}, freed: map[string]int{}}
	for _, t := range r.tunnels {
		switch t := t.snapshotAt(now); {
		case t.State == stateAttached:
			s.served[t.Subscription] = true
		case t.suspended && t.awaitsCaller() && t.quiet < suspendedTime:
			s.freed[t.Subscription] = r.freed[t.Subscription]
		case t.suspended && len(s.due) < maxLooked:
			s.due = append(s.due, t)
		case !t.suspended && t.State == stateWaiting && len(s.waiting) < maxLooked:
			s.waiting = append(s.waiting, t)
		}
	}
	clear(r.freed)
	return s
}

// longestIdle returns the tunnels of a subscription that the callback selects. The longest-idle tunnel comes first.
func (r *relay) longestIdle(subscription string, now time.Time, chosen func(tunnelSnapshot) bool) (list []tunnelSnapshot) {
	r.mu.Lock()
	for _, t := range r.tunnels {
		if t := t.snapshotAt(now); t.Subscription == subscription && chosen(t) {
			list = append(list, t)
		}
	}
	r.mu.Unlock()
	slices.SortFunc(list, func(a, b tunnelSnapshot) int { return cmp.Compare(b.quiet, a.quiet) })
	return list
}

// look suspends idle tunnels if workers need room. It also resumes suspended tunnels, or ends them after suspendedTime.
// It returns only storage errors.
func (s *slots) look(now time.Time) error {
	for _, r := range s.retries {
		s.retry(r)
	}
	s.retries = nil
	found := s.relay.survey(now)
	for _, t := range found.due {
		if !t.awaitsCaller() {
			s.resume(t)
			continue
		}
		o := loseOp{id: t.ID, attachment: t.sides[caller].attachment, reason: "the tunnel's caller was gone for an hour, and other tunnels needed its slot"}
		s.propose(ops.LoseTunnelEnd, o.encode())
	}
	refused, err := s.refusals(&found)
	if err != nil {
		return err
	}
	before := s.relieved
	s.relieved = map[event.Position]int64{}
	for subscription, list := range refused {
		s.raiseAlarm(subscription, list, now)
		s.makeRoom(subscription, list, before, now)
	}
	// If workers have room again, resume suspended tunnels, because their handlers may have work to do even without a
	// caller.
	for subscription, freed := range found.freed {
		if spare := freed - len(refused[subscription]); spare > 0 {
			list := s.relay.longestIdle(subscription, now, func(t tunnelSnapshot) bool { return t.suspended })
			for _, t := range list[:min(spare, len(list))] {
				s.resume(t)
			}
		}
	}
	s.endAlarms(now)
	return nil
}

// refusal describes a tunnel whose last attempt failed because the worker had no room for another tunnel.
type refusal struct {
	tunnelSnapshot
	by    string // the subscription that refused the tunnel
	stamp int64
	// isDead is true if the opening event is a dead letter. A short backoff can use up all attempts between two
	// checks.
	isDead bool
}

// refusals returns the tunnels that a worker refused for lack of room, by subscription.
func (s *slots) refusals(found *survey) (map[string][]refusal, error) {
	if len(found.waiting) == 0 {
		return nil, nil
	}
	v := s.node.View()
	defer v.Close()
	refused := map[string][]refusal{}
	for subscription := range found.served {
		list, err := refusedBy(v, subscription, found.waiting)
		if err != nil {
			return nil, err
		}
		if len(list) > 0 {
			refused[subscription] = list
		}
	}
	return refused, nil
}

// refusedBy returns the waiting tunnels that a subscription's workers have refused for lack of room.
func refusedBy(v *core.View, name string, waiting []tunnelSnapshot) (list []refusal, _ error) {
	subscription, ok, err := router.SubscriptionOf(v, name)
	if !ok || err != nil {
		return nil, err
	}
	for _, t := range waiting {
		last, isDead, err := views.LastFailure(v, &subscription, t.ID)
		if err != nil {
			return nil, err
		}
		if frames.IsNoSlot(last.Reason) {
			list = append(list, refusal{tunnelSnapshot: t, by: name, stamp: last.Stamp, isDead: isDead})
		}
	}
	return list, nil
}

// makeRoom suspends idle tunnels to make room for the tunnels that full workers have refused. It skips refusals that an
// earlier check has handled. It makes room at each member, because any member may get the next attempt.
func (s *slots) makeRoom(subscription string, list []refusal, before map[event.Position]int64, now time.Time) {
	var unhandled []refusal
	for _, r := range list {
		if before[r.ID] == r.stamp {
			s.relieved[r.ID] = r.stamp
		} else {
			unhandled = append(unhandled, r)
		}
	}
	if len(unhandled) == 0 {
		return
	}
	byMember := map[string][]tunnelSnapshot{}
	for _, t := range s.relay.longestIdle(subscription, now, tunnelSnapshot.isIdle) {
		byMember[t.Member] = append(byMember[t.Member], t)
	}
	freed := 0
	for _, idle := range byMember {
		for _, t := range idle[:min(max(len(unhandled), len(idle)/spareShare), len(idle), maxLooked)] {
			s.propose(ops.SuspendTunnel, suspendOp{id: t.ID, changes: t.changes}.encode())
			freed++
		}
	}
	for _, r := range unhandled[:min(freed, len(unhandled))] {
		s.relieved[r.ID] = r.stamp
		s.retries = append(s.retries, r)
	}
}

// retry makes the subscription deliver a refused tunnel again at once. One encoding serves both possible operations,
// Redrive and ChangePending, because each takes a subscription and a position.
func (s *slots) retry(r refusal) {
	body := wire.AppendUint(wire.AppendBytes(nil, 1, r.by), 2, uint64(r.ID))
	if r.isDead {
		s.propose(ops.Redrive, body)
	} else {
		s.propose(ops.ChangePending, body)
	}
}

func (s *slots) resume(t tunnelSnapshot) {
	s.propose(ops.SuspendTunnel, suspendOp{id: t.ID, resume: true}.encode())
}

// propose enqueues an operation and ignores its outcome. If it fails, a later check or attempt repeats it.
func (s *slots) propose(op uint32, body []byte) { s.node.Enqueue(op, body, func(*event.Error) {}) }

func (s *slots) raiseAlarm(subscription string, list []refusal, now time.Time) {
	node, ok := s.node.(alarmer)
	if ok && slices.ContainsFunc(list, func(r refusal) bool { return r.quiet >= fullTime }) {
		s.alarms[fullAlarm+subscription] = now.Add(alarmTime)
		text := fmt.Sprintf("subscription %q has no free slot for new tunnels; start another worker, or let each serve more tunnels", subscription)
		core.AlarmAbout(core.Subscriptions, subscription, text).Raise(node, fullAlarm+subscription)
	}
}

// endAlarms clears the alarms that have expired at the given time.
func (s *slots) endAlarms(then time.Time) {
	if node, ok := s.node.(alarmer); ok && len(s.alarms) > 0 {
		maps.DeleteFunc(s.alarms, func(_ string, end time.Time) bool { return !end.After(then) })
		node.ClearAlarms(fullAlarm, slices.Collect(maps.Keys(s.alarms)))
	}
}
