package tunnels

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/router"
)

const (
	// idleTime is how long a tunnel must be without a caller and a commit before it may be suspended.
	idleTime = 5 * time.Second
	// suspendedTime ends a suspended tunnel. Otherwise such tunnels would add up to maxOpen.
	suspendedTime = time.Hour
	// A member loses one in spareShare of its idle tunnels at once, so that the next callers find slots.
	spareShare = 10
	// A tunnel that finds no slot for fullTime is an alarm, which then lasts for alarmTime.
	fullTime  = 10 * time.Second
	alarmTime = time.Minute
	fullAlarm = "tunnels of " // and the subscription's name
	// maxLooked bounds the waiting tunnels, and the suspended tunnels, that one look deals with.
	maxLooked = 1000
)

// alarmer is the part of a consensus.Node that tells people. A Leader may lack it.
type alarmer interface {
	Alarm(subject, what string)
	ClearAlarms(kind string, keep []string)
}

// slots gives the slots of idle kept tunnels to tunnels that find none. It belongs to the leader's loop.
type slots struct {
	relay *relay
	node  Leader
	// relieved has, for waiting tunnels, the time of the last refusal for which a slot was freed.
	relieved map[event.Position]int64
	// retries wait for the next look. By then the handlers have left their slots.
	retries []refusal
	alarms  map[string]time.Time // when they end, by subject
}

// seen is a tunnel at a look.
type seen struct {
	*Tunnel
	quiet      time.Duration // since its row or its ends have changed
	callerAway bool
}

func (t *tunnel) seenAt(now time.Time) seen {
	return seen{t.Tunnel, now.Sub(t.touched), t.ends[caller] == nil}
}

// awaitsCaller reports whether the handler has committed all input, and more can only come from an absent caller.
func (t seen) awaitsCaller() bool {
	in, _ := t.Written()
	return t.Kept && t.callerAway && !in.Closed && t.Mark.Read == in.Frames
}

func (t seen) isIdle() bool {
	return t.State == stateAttached && t.awaitsCaller() && t.quiet >= idleTime
}

// survey is the work of one look.
type survey struct {
	waiting []seen          // for a handler
	due     []seen          // suspended tunnels that must go on, or end
	served  map[string]bool // the subscriptions with attached tunnels
	freed   map[string]int  // see relay.freed; only of subscriptions with suspended tunnels
}

func (r *relay) survey(now time.Time) survey {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := survey{served: map[string]bool{}, freed: map[string]int{}}
	for _, t := range r.tunnels {
		switch t := t.seenAt(now); {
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

// quietest returns the chosen tunnels of a subscription, the longest quiet first.
func (r *relay) quietest(subscription string, now time.Time, chosen func(seen) bool) (list []seen) {
	r.mu.Lock()
	for _, t := range r.tunnels {
		if t := t.seenAt(now); t.Subscription == subscription && chosen(t) {
			list = append(list, t)
		}
	}
	r.mu.Unlock()
	slices.SortFunc(list, func(a, b seen) int { return cmp.Compare(b.quiet, a.quiet) })
	return list
}

// look suspends, resumes and ends tunnels. An error is one of storage.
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
	refused, maySuspend, err := s.refusals(&found)
	if err != nil {
		return err
	}
	before := s.relieved
	s.relieved = map[event.Position]int64{}
	for subscription, list := range refused {
		s.raiseAlarm(subscription, list, now)
		if maySuspend {
			s.makeRoom(subscription, list, before, now)
		}
	}
	// A handler may have had work of its own, so a slot that nobody needs goes to a suspended tunnel.
	for subscription, freed := range found.freed {
		if spare := freed - len(refused[subscription]); spare > 0 {
			list := s.relay.quietest(subscription, now, func(t seen) bool { return t.suspended })
			for _, t := range list[:min(spare, len(list))] {
				s.resume(t)
			}
		}
	}
	s.endAlarms(now)
	return nil
}

// refusal is a tunnel whose last attempt has found no slot.
type refusal struct {
	seen
	by     string // the subscription
	stamp  int64
	isDead bool // a short backoff can use up all attempts between two looks
}

// refusals returns them by subscription, and whether the cluster can suspend tunnels.
func (s *slots) refusals(found *survey) (refused map[string][]refusal, maySuspend bool, _ error) {
	if len(found.waiting) == 0 {
		return nil, false, nil
	}
	v := s.node.View()
	defer v.Close()
	refused = map[string][]refusal{}
	for subscription := range found.served {
		list, err := refusedBy(v, subscription, found.waiting)
		if err != nil {
			return nil, false, err
		}
		if len(list) > 0 {
			refused[subscription] = list
		}
	}
	return refused, v.Feature >= feature.SuspendTunnels, nil
}

// refusedBy returns the waiting tunnels that a subscription has refused.
func refusedBy(v *core.View, name string, waiting []seen) (list []refusal, _ error) {
	subscription, ok, err := router.SubscriptionOf(v, name)
	if !ok || err != nil {
		return nil, err
	}
	for _, t := range waiting {
		last, isDead, err := router.LastFailure(v, &subscription, t.ID)
		if err != nil {
			return nil, err
		}
		if frames.IsNoSlot(last.Reason) {
			list = append(list, refusal{seen: t, by: name, stamp: last.Stamp, isDead: isDead})
		}
	}
	return list, nil
}

// makeRoom frees slots for the refusals that were not relieved before. It does so at each member, because
// any of them may get the next attempt.
func (s *slots) makeRoom(subscription string, list []refusal, before map[event.Position]int64, now time.Time) {
	var needy []refusal
	for _, r := range list {
		if before[r.ID] == r.stamp {
			s.relieved[r.ID] = r.stamp
		} else {
			needy = append(needy, r)
		}
	}
	if len(needy) == 0 {
		return
	}
	byMember := map[string][]seen{}
	for _, t := range s.relay.quietest(subscription, now, seen.isIdle) {
		byMember[t.Member] = append(byMember[t.Member], t)
	}
	freed := 0
	for _, idle := range byMember {
		for _, t := range idle[:min(max(len(needy), len(idle)/spareShare), len(idle), maxLooked)] {
			s.propose(ops.SuspendTunnel, suspendOp{id: t.ID, changes: t.changes}.encode())
			freed++
		}
	}
	for _, r := range needy[:min(freed, len(needy))] {
		s.relieved[r.ID] = r.stamp
		s.retries = append(s.retries, r)
	}
}

// retry asks for the next attempt now. Both operations take a subscription and a position.
func (s *slots) retry(r refusal) {
	body := wire.AppendUint(wire.AppendBytes(nil, 1, r.by), 2, uint64(r.ID))
	if r.isDead {
		s.propose(ops.Redrive, body)
	} else {
		s.propose(ops.ChangePending, body)
	}
}

func (s *slots) resume(t seen) {
	s.propose(ops.SuspendTunnel, suspendOp{id: t.ID, resume: true}.encode())
}

// propose ignores the outcome: a later look or attempt finds the same work again.
func (s *slots) propose(op uint32, body []byte) { s.node.Enqueue(op, body, func(*event.Error) {}) }

func (s *slots) raiseAlarm(subscription string, list []refusal, now time.Time) {
	node, ok := s.node.(alarmer)
	if ok && slices.ContainsFunc(list, func(r refusal) bool { return r.quiet >= fullTime }) {
		s.alarms[fullAlarm+subscription] = now.Add(alarmTime)
		node.Alarm(fullAlarm+subscription, fmt.Sprintf("subscription %q has no free slot for new tunnels; start another worker, or let each serve more tunnels", subscription))
	}
}

// endAlarms ends the alarms whose time is over by then.
func (s *slots) endAlarms(then time.Time) {
	if node, ok := s.node.(alarmer); ok && len(s.alarms) > 0 {
		maps.DeleteFunc(s.alarms, func(_ string, end time.Time) bool { return !end.After(then) })
		node.ClearAlarms(fullAlarm, slices.Collect(maps.Keys(s.alarms)))
	}
}
