package leader

import (
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
)

// Stats holds the delivery counters of a node and, on the leader, the backlog. The counters start when the node
// starts, and grow only while it is the leader.
type Stats struct {
	// Deliveries counts all deliveries. Redeliveries counts the deliveries that were not a first attempt.
	Deliveries, Redeliveries uint64
	// Settled counts the finished attempts by their result, in the order of Verbs. Attempts that made a dead letter
	// also count in Dead.
	Settled [len(Verbs)]uint64
	Dead    uint64
	// Ended counts the events that were skipped because retention or a purge had deleted them.
	Ended uint64
	// Forgotten counts the dead letters that edri deleted automatically. It does so if a subscription has too many dead
	// letters whose events retention has deleted.
	Forgotten uint64

	// These are totals over all subscriptions. They are 0 on a follower.
	Subscriptions, Members, InFlight, Pending int
	// Blocked counts the subscriptions that deliver no new events, because they have reached max_pending.
	Blocked int
	// Stuck counts the subscriptions that have waiting events but have finished none for a long time. Each raises an
	// alarm.
	Stuck int
	// Oldest is the age of the oldest event that is pending or in flight, or 0 if there is none.
	Oldest time.Duration
}

// Verbs lists the ways in which an attempt can end, in the order of Stats.Settled. "ack" is a success, "nak" asks for a
// retry, "park" makes a dead letter, and "skip" passes over the event. "lost" means that the delivery timed out, the
// member's connection broke, or the leader changed.
var Verbs = [...]string{"ack", "nak", "park", "skip", "lost"}

// counts holds the counters behind Stats.
type counts struct {
	deliveries, redeliveries atomic.Uint64
	verbs                    [len(Verbs)]atomic.Uint64
	dead, ended, forgotten   atomic.Uint64
	timers                   Timers
	// These count the attempts under all leaders, and not only under this node; see Leader.Finished.
	attempts, failed, givenUp atomic.Uint64
}

// Timers are callbacks that receive the durations of deliveries on the leader. They may be nil, and must not block.
type Timers struct {
	// Waited receives the time from an event's commit to its first delivery.
	Waited func(time.Duration)
	// Attempt receives the time from a delivery until its result is applied. It also receives the result, as an index
	// into Verbs. Deliveries of an earlier leader are not timed.
	Attempt func(verb int, took time.Duration)
}

// Time sets the callbacks that receive the durations of deliveries. Call it before Lead.
func (r *Leader) Time(t Timers) { r.counts.timers = t }

// began records the start of a delivery for the timing metrics. It takes the event's commit time and the current time.
func (c *counts) began(it *openEvent, stamp, now int64) {
	it.delivered = now
	if it.attempts == 0 && c.timers.Waited != nil {
		c.timers.Waited(time.Duration(max(now-stamp, 0)))
	}
}

// took reports the duration of a finished attempt to Timers.Attempt. The event may be nil.
func (c *counts) took(it *openEvent, verb int, now int64) {
	if it != nil && it.delivered != 0 && c.timers.Attempt != nil {
		c.timers.Attempt(verb, time.Duration(max(now-it.delivered, 0)))
	}
}

// observe counts the finished delivery attempts in a batch of the state machine's notifications.
func (c *counts) observe(notes []any) {
	var done, failed, dead uint64
	for _, n := range notes {
		switch n := n.(type) {
		case note.Done:
			done++
			if n.Dead {
				dead++
			}
		case note.Waiting:
			failed++
		}
	}
	c.attempts.Add(done + failed)
	c.failed.Add(failed + dead)
	c.givenUp.Add(dead)
}

// Finished counts the delivery attempts whose results this node has applied since it started, under any leader. It
// returns their total, how many of them failed, and how many of these failures made a dead letter.
func (r *Leader) Finished() (attempts, failed, dead uint64) {
	return r.counts.attempts.Load(), r.counts.failed.Load(), r.counts.givenUp.Load()
}

func (c *counts) delivered(failedBefore int) {
	c.deliveries.Add(1)
	if failedBefore > 0 {
		c.redeliveries.Add(1)
	}
}

func (c *counts) settled(verb int, dead bool) {
	c.verbs[verb].Add(1)
	if dead {
		c.dead.Add(1)
	}
}

// Stats returns this node's delivery counters and, on the leader, the backlog of all subscriptions.
func (r *Leader) Stats() (Stats, error) {
	s := Stats{
		Deliveries: r.counts.deliveries.Load(), Redeliveries: r.counts.redeliveries.Load(), Dead: r.counts.dead.Load(), Ended: r.counts.ended.Load(),
		Forgotten: r.counts.forgotten.Load(),
	}
	for i := range r.counts.verbs {
		s.Settled[i] = r.counts.verbs[i].Load()
	}
	d := r.leading.Load()
	if d == nil {
		return s, nil
	}
	return s, d.stats(&s)
}

// stats adds the backlog of all subscriptions to s.
func (d *dispatcher) stats(s *Stats) error {
	oldest := event.Position(0)
	d.mu.Lock()
	s.Subscriptions = len(d.subs.queues)
	for _, q := range d.subs.queues {
		s.Members += q.memberCount()
		s.InFlight += q.in[stateLeased]
		s.Pending += len(q.open)
		if q.full() {
			s.Blocked++
		}
		if q.progress.since != 0 {
			s.Stuck++
		}
		if p := q.oldestOpen(); p != 0 && (oldest == 0 || p < oldest) {
			oldest = p
		}
	}
	d.mu.Unlock()
	if oldest == 0 {
		return nil
	}
	v := d.node.View()
	defer v.Close()
	rec, err := v.Journal().Get(oldest)
	if event.CodeOf(err) == event.CodeCompacted {
		return nil // Retention or a purge has deleted the event, so the leader will skip it.
	}
	if err != nil {
		return err
	}
	s.Oldest = max(time.Duration(d.node.Now()-rec.Stamp), 1)
	return nil
}

// oldestOpen returns the position of the oldest unfinished event, or 0 if there is none. The result is cached, so a
// stuck event with a long backlog does not cause repeated searches.
func (q *queue) oldestOpen() event.Position {
	if _, ok := q.open[q.oldest]; !ok {
		q.oldest = 0
		for p := range q.open {
			if q.oldest == 0 || p < q.oldest {
				q.oldest = p
			}
		}
	}
	return q.oldest
}
