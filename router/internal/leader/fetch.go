package leader

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/token"
)

const (
	// maxFetchBytes is the response size at which a fetch gets no more deliveries. Even if the last event has the
	// maximum size, the response stays within the 4 MiB that gRPC clients accept.
	maxFetchBytes = 4<<20 - 1280<<10
	// maxFetches limits concurrent fetches. Further fetches fail with overloaded.
	maxFetches = 10_000
	// lookTime is how long a fetch may wait for events that are already in the journal, even if Fetch.Wait is shorter.
	// A new leader needs this time before it can deliver. It first waits for members to reconnect, and then records the
	// interrupted attempts.
	lookTime = adoptionTime + time.Second
)

// Fetch holds the parameters for pulling one batch of events from a subscription.
type Fetch struct {
	Subscription string
	// These fields have the same meanings as the fields of the same names in the type Join.
	Version uint32
	Encode  func(dst []byte, d *Delivery) []byte
	// Limit is the maximum number of deliveries to return. It must be at least 1.
	Limit int
	// Wait is how long to wait for the first delivery.
	Wait time.Duration
}

// fetch is the state of a temporary member that receives one batch of deliveries. The member then leaves the
// subscription, but its events stay reserved for it until they time out. dispatcher.mu guards the fields. In the
// diagram, a step is one pass of the dispatcher's loop.
//
//	         a delivery, or               a step brings no more,
//	         its wait is over             and none is on its way
//	waiting ─────────────────▶ closing ─────────────────────────▶ answered
type fetch struct {
	upTo     event.Position // the journal's last position when the fetch began
	got      bool           // true once the fetch has a delivery
	closing  bool
	changed  bool // true if a delivery came or the wait ended in this pass of the dispatcher's loop
	answered chan struct{}
}

// fetches tracks the running Fetch calls of all subscriptions. A call that only waits costs the dispatcher no work.
type fetches struct {
	node  Node
	inbox *inbox.Inbox
	subs  *subscriptions

	open    int
	closing []*Member
}

// Fetch returns encoded deliveries, or none if no event was ready in time. If ctx ends first, Fetch returns the
// context's cause, and its events go to other members without counting an attempt. It can also fail with overloaded,
// or with the errors of Join.
func (r *Leader) Fetch(ctx context.Context, f Fetch) ([]byte, error) {
	m, err := r.beginFetch(f)
	if err != nil {
		return nil, err
	}
	defer time.AfterFunc(f.Wait, m.stopWaiting).Stop()
	latest, cancel := context.WithTimeout(ctx, max(f.Wait, lookTime))
	defer cancel()
	for {
		select {
		case <-m.fetch.answered:
		case <-latest.Done():
		case <-m.ready:
			if !m.ended() {
				continue
			}
		}
		return m.endFetch(context.Cause(ctx))
	}
}

// beginFetch adds a temporary member to the subscription for one Fetch call. The caller removes it with endFetch.
func (r *Leader) beginFetch(f Fetch) (*Member, error) {
	d, err := r.leader()
	if err != nil {
		return nil, err
	}
	defer d.mu.Unlock()
	if d.fetches.open >= maxFetches {
		return nil, event.Errorf(event.CodeOverloaded, "%d fetches are waiting, which is the limit; try again later", maxFetches)
	}
	m, err := d.join(Join{Subscription: f.Subscription, Version: f.Version, Encode: f.Encode}, fetchers)
	if err != nil {
		return nil, err
	}
	v := d.node.View()
	defer v.Close()
	m.fetch = &fetch{upTo: v.Mark.Last, answered: make(chan struct{})}
	m.setCredits(f.Limit)
	d.fetches.open++
	return m, nil
}

// stopWaiting lets a fetch return even if it has no delivery.
func (m *Member) stopWaiting() {
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fetches.closeFetch(m)
	d.inbox.Signal()
}

// fetched records that a Fetch call got a delivery. It takes the size of the call's response so far, in bytes.
func (fs *fetches) fetched(m *Member, size int) {
	m.fetch.got = true
	if size >= maxFetchBytes {
		m.setCredits(0)
	}
	fs.closeFetch(m)
}

func (fs *fetches) closeFetch(m *Member) {
	m.fetch.changed = true
	if !m.fetch.closing {
		m.fetch.closing = true
		fs.closing = append(fs.closing, m)
	}
}

// answerFetches completes the Fetch calls that are ready, at the end of each pass of the dispatcher's loop. It reports
// whether another pass is needed.
//
// After a Fetch call gets a delivery or its wait ends, it stays open for one more pass. So it receives all events of a
// commit together, and also events that an acknowledgement has just unblocked.
func (fs *fetches) answerFetches() (more bool) {
	fs.closing = slices.DeleteFunc(fs.closing, func(m *Member) bool {
		switch f := m.fetch; {
		case m.credits == 0:
		case fs.inbox.Behind():
			// Keep the fetch open. It may have got nothing only because a subscription change is not loaded yet.
			more = true
			return false
		case f.changed:
			f.changed, more = false, true
			return false
		case !f.got && m.queue.prepares(f.upTo, fs.subs.live):
			return false
		}
		m.setCredits(0)
		close(m.fetch.answered)
		return true
	})
	return more
}

// prepares reports whether an event up to the given position (to) may soon become ready for delivery. For example, the
// leader may still be scanning the journal, or waiting for members to reconnect.
func (q *queue) prepares(to, live event.Position) bool {
	if q.room() == 0 {
		return q.ids.setting
	}
	return q.adopting() || q.in[stateUncovered]+q.in[stateCounting] > 0 || !q.full() && q.position(live) < to
}

// endFetch removes the temporary member of a Fetch call, and returns its deliveries. If the client has left, the caller
// passes the reason as an error. endFetch then frees the events for other members, and returns that error.
func (m *Member) endFetch(gone error) ([]byte, error) {
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fetches.open--
	m.unlist()
	deliveries, _, err := m.Take(nil)
	switch {
	case err != nil:
		return nil, err
	case gone == nil:
		d.fetches.expectFetch(m.queue)
		return deliveries, nil
	case m.fetch.got:
		d.release(m.queue, m)
	}
	return nil, gone
}

// expectFetch records that clients are polling the subscription with Fetch. For the duration of ack_wait, the status
// then shows at least one member.
func (fs *fetches) expectFetch(q *queue) { q.fetchedUntil = fs.node.Now() + int64(q.Config.AckWait) }

// memberCount returns the number of members that operators see. While clients poll with Fetch, it is at least 1, even
// between two polls.
func (q *queue) memberCount() int {
	if q.fetchedUntil != 0 {
		return max(len(q.members), 1)
	}
	return len(q.members)
}

// Extend gives a client more time for the fetched deliveries that it is still handling (held). They may come from an
// earlier leader. It also frees the deliveries that the client returns (giveBack), without counting an attempt.
//
// The results are the deliveries that could not be extended, and the length of the extension. The errors are the same
// as for Join.
func (r *Leader) Extend(subscription string, held, giveBack []Held) (lost []Held, lease time.Duration, err error) {
	d, err := r.leader()
	if err != nil {
		return nil, 0, err
	}
	defer d.mu.Unlock()
	q := d.subs.queues[subscription]
	if q == nil {
		return nil, 0, d.subs.notFound(subscription)
	}
	m := &Member{dispatcher: d, queue: q, fetch: &fetch{}} // This member acts like a fetch that has already returned.
	for _, h := range held {
		if d.renew(m, h) {
			d.fetches.expectFetch(q)
		} else {
			lost = append(lost, h)
		}
	}
	for _, h := range giveBack {
		if d.renew(m, h) {
			m.giveBack(h)
		}
	}
	d.subs.enqueue(q)
	return lost, q.Config.AckWait, nil
}

// renew extends a member's time for a delivery, and reports whether it could. Unlike dispatcher.adopt, it does not
// revive a delivery that has ended, because a client's calls may arrive out of order.
func (d *dispatcher) renew(m *Member, h Held) bool {
	t, err := token.ParseFor(h.Token, h.Position)
	if it := m.queue.open[h.Position]; err != nil || it != nil && it.state != stateLeased && d.counted(it, t) {
		return false
	}
	return d.adopt(m.queue, m, h)
}
