package router

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
)

const (
	// maxFetchBytes ends the answer to a fetch with the delivery that reaches them.
	// With the largest event after them, the answer stays within the 4 MiB that gRPC's clients accept.
	maxFetchBytes = 4<<20 - 1280<<10
	// maxFetches is how many fetches may be under way; one more is overloaded.
	maxFetches = 10_000
	// lookTime is how long a fetch with a shorter wait may take to get events that are there already. A
	// new leader first waits for members, and then commits the attempts.
	lookTime = adoptionTime + time.Second
)

// Fetch asks for deliveries once.
type Fetch struct {
	Subscription string
	// Version, ComputesIDs and Encode are as in Join.
	Version     uint32
	ComputesIDs bool
	Encode      func(dst []byte, d *Delivery) []byte
	// Limit is the most deliveries to return, at least 1.
	Limit int
	// Wait is how long to wait for the first.
	Wait time.Duration
}

// fetch is the state of a member that stays for one answer. It then leaves its queue and keeps its
// leases, which end by time alone. The dispatcher's mu guards the fields.
//
//	         a delivery, or               a step brings no more,
//	         its wait is over             and none is on its way
//	waiting ─────────────────▶ closing ─────────────────────────▶ answered
type fetch struct {
	upTo     event.Position // the journal's end when it came
	got      bool           // a delivery
	closing  bool
	changed  bool // during the present step
	answered chan struct{}
}

// fetches are those of all subscriptions. A waiting one costs the dispatcher's steps nothing.
type fetches struct {
	open    int
	closing []*Member
}

// Fetch returns encoded deliveries, none if no event was ready in time. If ctx ends first, its events go
// to others, uncounted, and the error is the cause. Other errors are those of Join, and overloaded.
func (r *Router) Fetch(ctx context.Context, f Fetch) ([]byte, error) {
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

// beginFetch makes the member of a fetch. The caller ends it with endFetch.
func (r *Router) beginFetch(f Fetch) (*Member, error) {
	d, err := r.leader()
	if err != nil {
		return nil, err
	}
	defer d.mu.Unlock()
	if d.fetches.open >= maxFetches {
		return nil, event.Errorf(event.CodeOverloaded, "%d fetches are waiting, which is the limit; try again later", maxFetches)
	}
	m, err := d.join(Join{Subscription: f.Subscription, Version: f.Version, ComputesIDs: f.ComputesIDs, Encode: f.Encode}, fetchers)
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

// stopWaiting has a fetch answered even without a delivery.
func (m *Member) stopWaiting() {
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closeFetch(m)
	wakeup.Send(d.inbox.wake)
}

// fetched notes a delivery to a fetch, whose answer now has size bytes.
func (d *dispatcher) fetched(m *Member, size int) {
	m.fetch.got = true
	if size >= maxFetchBytes {
		m.setCredits(0)
	}
	d.closeFetch(m)
}

func (d *dispatcher) closeFetch(m *Member) {
	m.fetch.changed = true
	if !m.fetch.closing {
		m.fetch.closing = true
		d.fetches.closing = append(d.fetches.closing, m)
	}
}

// answerFetches ends a step, and reports whether a fetch needs another. Each sees one whole step after
// its last change: so it gets the events of a commit together, and those that a settlement has just freed.
func (d *dispatcher) answerFetches() (more bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fetches.closing = slices.DeleteFunc(d.fetches.closing, func(m *Member) bool {
		switch f := m.fetch; {
		case m.credits == 0:
		case d.inbox.behind(): // this step may have served nobody
			more = true
			return false
		case f.changed:
			f.changed, more = false, true
			return false
		case !f.got && m.queue.prepares(f.upTo, d.live):
			return false
		}
		m.setCredits(0)
		close(m.fetch.answered)
		return true
	})
	return more
}

// prepares reports whether the leader's own work may still make an event up to a position ready.
func (q *queue) prepares(to, live event.Position) bool {
	if q.room() == 0 {
		return q.ids.setting
	}
	return q.adopting() || q.in[stateUncovered]+q.in[stateCounting] > 0 || !q.full() && q.position(live) < to
}

// endFetch takes the member out of its queue and returns its deliveries. gone is why the caller takes none.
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
		d.expectFetch(m.queue)
		return deliveries, nil
	case m.fetch.got:
		d.release(m.queue, m)
	}
	return nil, gone
}

// expectFetch has callers that fetch count as a member for the time of a lease.
func (d *dispatcher) expectFetch(q *queue) { q.fetchedUntil = d.node.Now() + int64(q.Config.AckWait) }

// memberCount is the number of members that operators see. It is not 0 between two fetches.
func (q *queue) memberCount() int {
	if q.fetchedUntil != 0 {
		return max(len(q.members), 1)
	}
	return len(q.members)
}

// Extend renews the leases of fetched deliveries, also those of an earlier leader, and gives others back
// uncounted. It returns those of held that are lost, and how long the other leases last. Errors are
// those of Join.
func (r *Router) Extend(subscription string, held, giveBack []Held) (lost []Held, lease time.Duration, err error) {
	d, err := r.leader()
	if err != nil {
		return nil, 0, err
	}
	defer d.mu.Unlock()
	q := d.queues[subscription]
	if q == nil {
		return nil, 0, d.notFound(subscription)
	}
	m := &Member{dispatcher: d, queue: q, fetch: &fetch{}} // as after its answer
	for _, h := range held {
		if d.renew(m, h) {
			d.expectFetch(q)
		} else {
			lost = append(lost, h)
		}
	}
	for _, h := range giveBack {
		if d.renew(m, h) {
			m.giveBack(h)
		}
	}
	d.enqueue(q)
	return lost, q.Config.AckWait, nil
}

// renew is adopt, but a lease that has ended stays so: calls may overtake each other.
func (d *dispatcher) renew(m *Member, h Held) bool {
	t, err := tokenOf(h.Token, h.Position)
	if it := m.queue.open[h.Position]; err != nil || it != nil && it.state != stateLeased && d.counted(it, t) {
		return false
	}
	return d.adopt(m.queue, m, h)
}
