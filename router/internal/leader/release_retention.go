package leader

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

const (
	// The leader periodically scans the pins, which are rows that keep retention from deleting events. One scan
	// examines at most maxHeldLooked pins, and drops the overdue events of at most maxHeldReleases subscriptions.
	maxHeldLooked   = 10_000
	maxHeldReleases = 100
	// A subscription that lags too far loses its oldest events to retention, and each loss appends a report. To keep
	// the reports few, such losses are at least max_hold_age/holdStep apart.
	holdStep = 100
)

// holdLimits says how long, and for how many bytes of events, a subscription or a request may delay retention.
type holdLimits struct {
	age   time.Duration
	bytes uint64
}

// holdOf returns the age and size up to which a subscription can keep retention from deleting events. q is nil for a
// request, which gets the defaults.
func holdOf(q *queue) holdLimits {
	if q == nil {
		return holdLimits{event.DefaultMaxHoldAge, event.DefaultMaxHoldBytes}
	}
	return holdLimits{q.Config.MaxHoldAge, uint64(q.Config.MaxHoldBytes)}
}

// The type pinReleaser lets retention delete the events that were held back for too long.
type pinReleaser struct {
	node  Node
	inbox *inbox.Inbox
	subs  *subscriptions

	// The method releaseHeld scans the pins, which are rows that keep retention from deleting events. These fields hold
	// the last pin that it checked, and the number of its operations that are still in flight.
	looked    core.Pin
	releasing int
}

// pinScan is the state and the result of one search for pins that have exceeded their limits. A pin is a row that keeps
// retention from deleting events.
type pinScan struct {
	subs   *subscriptions
	looked *core.Pin // the last pin that any scan has checked
	v      *core.View
	now    int64
	wanted event.Position // the first position that retention would keep if nothing held it back
	ruled  event.Position // the same, but also counting the age limits of single streams and types
	// This map caches the results of pinScan.passed. Events before the cached position exceed the age or size limit.
	until map[holdLimits]event.Position
	byID  map[uint64]*queue
	// These fields hold the result: the subscriptions, dead letters and requests that must stop blocking retention.
	generations []*queue
	unpinned    []routerop.Pinned
}

// releaseHeld finds the subscriptions, dead letters and requests that have blocked retention beyond their age or size
// limits. It proposes to let retention delete their old events.
func (r *pinReleaser) releaseHeld(now int64) error {
	if r.releasing > 0 {
		return nil
	}
	v := r.node.View()
	defer v.Close()
	wanted, err := v.Wanted(now)
	if err != nil {
		return ignoreCompacted(err)
	}
	ruled, err := v.RulesWant(now)
	if err != nil {
		return ignoreCompacted(err)
	}
	h := pinScan{subs: r.subs, looked: &r.looked, v: v, now: now, wanted: wanted, ruled: max(wanted, ruled), until: map[holdLimits]event.Position{}}
	if err := h.look(); err != nil {
		return ignoreCompacted(err)
	}
	search := &core.Search{View: v}
	for _, q := range h.generations {
		body, err := planRelease(search, q)
		if err != nil {
			return ignoreCompacted(err)
		}
		if body != nil {
			r.propose(body)
		}
	}
	for batch := range slices.Chunk(h.unpinned, routerop.MaxRelease) {
		r.propose(routerop.EncodeUnpin(batch))
	}
	return nil
}

// propose enqueues an operation that unblocks retention. If it fails, a later call of releaseHeld proposes it again.
func (r *pinReleaser) propose(body []byte) {
	r.releasing++
	r.node.Enqueue(ops.Release, body, func(*event.Error) {
		r.inbox.Add(inbox.Outcome{Then: func() { r.releasing-- }})
	})
}

// look examines the pins, which are the rows that keep retention from deleting events. It continues where the previous
// scan stopped.
func (h *pinScan) look() error {
	looked := 0
	for p, err := range h.v.Pins(rows.Table, *h.looked, h.ruled) {
		if err != nil {
			return err
		}
		looked++
		if looked > maxHeldLooked || len(h.generations) >= maxHeldReleases {
			return nil
		}
		*h.looked = p
		if err := h.checkPin(p); err != nil {
			return err
		}
	}
	*h.looked = core.Pin{}
	return nil
}

// checkPin decides whether a pin has exceeded its limits and must be removed. A pin is a row that keeps retention from
// deleting events.
func (h *pinScan) checkPin(p core.Pin) error {
	switch {
	case len(p.Name) == 1 && p.Name[0] == rows.KindRequest:
		return h.unpin(p.Position, nil, 0)
	case len(p.Name) == 9 && p.Name[0] == rows.KindDead:
		id := binary.BigEndian.Uint64(p.Name[1:])
		// If q is nil, the subscription was deleted. The background cleanup of its rows will unblock retention.
		if q := h.queueOf(id); q != nil {
			return h.unpin(p.Position, q, id)
		}
	case len(p.Name) == 9 && p.Name[0] == rows.KindProgress:
		if q := h.subs.byGeneration[binary.BigEndian.Uint64(p.Name[1:])]; q != nil {
			return h.release(p.Position, q)
		}
	}
	return nil
}

// unpin checks whether a dead letter or a request has delayed retention beyond its age or size limit. If so, it adds
// the dead letter or request to h.unpinned.
//
// Each of them protects only one event. So the age limits of single streams and types count here too, and not only the
// retention of the whole journal.
func (h *pinScan) unpin(at event.Position, q *queue, id uint64) error {
	until, err := h.passed(holdOf(q))
	if err == nil && at < min(until, h.ruled) {
		h.unpinned = append(h.unpinned, routerop.Pinned{ID: id, Position: at})
	}
	return err
}

func (h *pinScan) release(at event.Position, q *queue) error {
	switch {
	case at < q.releaseBefore: // The last proposal to give up these events failed, or covered only some of them.
	case h.now < q.nextRelease || q.looking():
		return nil
	default:
		until, err := h.passed(holdOf(q))
		until = min(until, h.wanted)
		if err != nil || at >= until {
			return err
		}
		q.releaseBefore, q.nextRelease = until, h.now+int64(q.Config.MaxHoldAge/holdStep)
	}
	h.generations = append(h.generations, q)
	return nil
}

// passed converts age and size limits into a journal position. The events before that position exceed the limits.
func (h *pinScan) passed(of holdLimits) (event.Position, error) {
	until, known := h.until[of]
	if known {
		return until, nil
	}
	until, err := h.v.Bound(h.now, of.age, of.bytes)
	if err == nil {
		h.until[of] = until
	}
	return until, err
}

// queueOf finds a subscription by its id.
func (h *pinScan) queueOf(id uint64) *queue {
	if h.byID == nil {
		h.byID = make(map[uint64]*queue, len(h.subs.queues))
		for _, q := range h.subs.queues {
			h.byID[q.ID] = q
		}
	}
	return h.byID[id]
}

// lost updates the leader's memory after a subscription has lost the events in [from, to] to retention. It drops the
// unfinished events in that range, and skips the part of the range that was not scanned yet.
func (d *dispatcher) lost(q *queue, from, to event.Position) {
	d.logger.Warn("a subscription held retention back for as long as it may and lost events",
		"subscription", q.Config.Name, "generation", q.Generation, "from", uint64(from), "to", uint64(to))
	gone := func(p event.Position) bool { return p >= from && p <= to }
	for p, it := range q.open {
		if !gone(p) {
			continue
		}
		q.revoke(it)
		q.done(p)
	}
	if q.position(d.subs.live) < to {
		d.subs.setLive(q, false)
		q.matched = to
		q.ahead = slices.DeleteFunc(q.ahead, func(r log.Record) bool { return gone(r.Position) })
		if len(q.ahead) == 0 {
			q.more, q.aheadTo = false, 0 // Search again, because the next matching event may be among the lost events.
		}
	}
	if to > q.committed {
		// The stored cursor has jumped, so the proposals in flight that move it will have no effect. Propose again to
		// store the remaining events as pending.
		q.committed = to
		d.cursors.rewind(q)
	}
	d.subs.enqueue(q)
}

// planRelease returns the operation that gives up a subscription's events before q.releaseBefore. Apply cannot read the
// journal, so the operation says which of these events exist and match. All subscriptions of one scan share the search,
// and so its limit on the events that it reads.
func planRelease(s *core.Search, q *queue) ([]byte, error) {
	sub, _, err := views.SubscriptionOf(s.View, q.Config.Name)
	if err != nil || sub.Generation != q.Generation {
		return nil, err // A seek or a deletion has ended the generation.
	}
	s.From, s.To = s.View.Mark.First, q.releaseBefore-1
	gone, err := findGonePending(s, q.Generation)
	if err != nil {
		return nil, err
	}
	var ahead core.Loss
	if err := views.CountAhead(s, &sub, &ahead); err != nil {
		return nil, err
	}
	return routerop.AppendReleased(routerop.EncodeRelease(q.Generation, s.To+1, routerop.MaxRelease), ahead.Lost(), gone), nil
}

// findGonePending returns the pending events in the search's range that a purge or a rule has already deleted. Their
// loss is recorded. If the range has more than routerop.MaxRelease pending events, findGonePending shortens it.
func findGonePending(s *core.Search, generation uint64) (gone []event.Position, _ error) {
	it := rows.ViewEvents(s.View, generation, s.From, s.To+1)
	defer it.Close()
	for pending := 0; it.Next(); {
		if it.Done {
			continue
		}
		if pending == routerop.MaxRelease {
			s.To = it.Position - 1
			break
		}
		pending++
		exists, err := s.Deletes(it.Position)
		if err != nil {
			return nil, err
		}
		if !exists {
			gone = append(gone, it.Position)
		}
	}
	return gone, it.Err()
}
