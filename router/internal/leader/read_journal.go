package leader

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// Starting a read of the journal costs much more than reading one more event. So even if the members accept only a few
// deliveries, the leader reads up to readAheadEvents events, as long as they fit into readAheadBytes together.
const (
	readAheadEvents = 32
	readAheadBytes  = 16 << 10
)

// feed reads new events once, and passes them to all subscriptions that have caught up.
func (d *dispatcher) feed() (more bool, err error) {
	v := d.node.View()
	defer v.Close()
	d.mu.Lock()
	defer d.mu.Unlock()
	if v.Mark.Last <= d.subs.live || d.subs.liveQueues == 0 {
		return false, nil // Subscriptions that are behind get their events from serveFresh instead.
	}
	if d.inbox.Behind() {
		return true, nil // Load the subscription changes first, because a new filter may apply to events in this view.
	}
	from := max(d.subs.live+1, v.Journal().First())
	r := v.Journal().Read(log.Query{From: from, To: from + batchFed - 1})
	defer r.Close()
	var cache filter.Cache
	for r.Next() {
		rec := r.Record()
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return false, err
		}
		cache.Reset()
		for q := range d.subs.matcher.candidates(&h) {
			if !q.live || rec.Position <= q.matched || !q.whereStats.matches(&q.Subscription, &rec, &h, &cache) {
				continue
			}
			if err := d.give(v, q, &rec, &h); err != nil {
				return false, err
			}
		}
		d.subs.live = rec.Position
		if cache.Work() >= batchExamined {
			return true, nil
		}
	}
	if err := r.Err(); err != nil {
		return false, ignoreCompacted(err)
	}
	d.subs.live = min(from+batchFed-1, v.Mark.Last) // This also moves past purged events.
	return d.subs.live < v.Mark.Last, nil
}

// give passes a new event to a subscription that has caught up. If the event cannot be delivered now, the subscription
// counts as behind again, and reads the event from the journal later.
func (d *dispatcher) give(v *core.View, q *queue, rec *log.Record, h *event.Header) error {
	if q.Paused || q.free() == 0 || q.full() || len(q.again) > 0 {
		d.subs.setLive(q, false)
		q.more, q.matched = true, rec.Position-1
		d.subs.enqueue(q)
		return nil
	}
	return d.take(v, q, rec, h)
}

// serveAll gives a turn to each subscription that has work, in the order of their priority.
func (d *dispatcher) serveAll() (more bool, err error) {
	d.mu.Lock()
	work := d.subs.work
	d.subs.work = nil
	for _, q := range work {
		q.queued = false
	}
	slices.SortStableFunc(work, func(a, b *queue) int { return cmp.Compare(b.Config.Priority, a.Config.Priority) })
	d.mu.Unlock()
	if len(work) == 0 {
		return false, nil
	}
	v := d.node.View()
	defer v.Close()
	if d.inbox.Behind() {
		// Load the subscription changes first, because a new filter may apply to events in this view.
		d.mu.Lock()
		defer d.mu.Unlock()
		for _, q := range work {
			d.subs.enqueue(q)
		}
		return true, nil
	}
	for _, q := range work {
		if err := d.serve(v, q); err != nil {
			return false, err
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.subs.work) > 0, nil
}

// serve delivers one batch of a subscription's events.
func (d *dispatcher) serve(v *core.View, q *queue) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.subs.byGeneration[q.Generation] != q || !q.hasWork() {
		return nil // The queue was removed, or it will be scheduled again when it has work.
	}
	if q.adopting() && q.needsNoAdoption() {
		q.adoptUntil = 0
	}
	if q.handsOut() {
		if err := d.serveAgain(v, q); err != nil {
			return err
		}
		d.countSuspects(q)
	}
	if err := d.serveFresh(v, q); err != nil {
		return err
	}
	if q.hasWork() {
		d.subs.enqueue(q)
	}
	return nil
}

// serveAgain delivers the events that were matched earlier and are ready now, such as retries.
func (d *dispatcher) serveAgain(v *core.View, q *queue) error {
	for n := 0; n < batchEvents && q.room() > 0; n++ {
		it := q.popReady()
		if it == nil {
			return nil
		}
		rec, err := v.Journal().Get(it.position)
		switch event.CodeOf(err) {
		case "":
		case event.CodeCompacted:
			d.counts.ended.Add(1) // A purge or retention has deleted the event.
			d.skip(q, it)
			continue
		default:
			return err
		}
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return err
		}
		if err := d.handOut(v, q, it, &rec, &h); err != nil {
			return err
		}
	}
	return nil
}

// serveFresh delivers the next events after the position q.matched.
func (d *dispatcher) serveFresh(v *core.View, q *queue) error {
	if q.live || q.full() {
		return nil
	}
	if d.subs.liveQueues == 0 {
		d.subs.live = v.Mark.Last // The method feed does not update d.subs.live while no subscription has caught up.
	}
	if j := v.Journal(); len(q.ahead) > 0 && (q.deletions != j.Deletions() || q.ahead[0].Position < j.First()) {
		d.subs.dropAhead(q) // Some of these events may have been deleted since they were read.
	}
	if len(q.ahead) == 0 {
		if err := d.read(v, q); err != nil {
			return err
		}
	}
	for len(q.ahead) > 0 && !q.full() && (q.free() > 0 && q.handsOut() || q.ahead[0].Position <= q.claimsTo) {
		rec := &q.ahead[0]
		q.ahead = q.ahead[1:]
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return err
		}
		if err := d.take(v, q, rec, &h); err != nil {
			return err
		}
		q.matched = rec.Position
	}
	if len(q.ahead) > 0 {
		q.matched = q.ahead[0].Position - 1
	} else {
		q.ahead, q.matched = nil, max(q.matched, q.aheadTo)
		d.subs.setLive(q, q.matched >= d.subs.live && !q.more)
	}
	if q.claimsTo <= q.matched {
		// The scan has passed all events that reconnecting members reported. Any that it did not find do not match the
		// filter.
		q.claims, q.claimsTo = nil, 0
	}
	if len(q.uncovered) > 0 {
		d.cursors.advance(q)
	}
	return nil
}

// read fills the subscription's read-ahead buffer (q.ahead) with its next matching events. It reads as many as the
// members accept, or a few more if the events are small (see readAheadEvents). If the members accept none, it only
// scans up to the next match.
func (d *dispatcher) read(v *core.View, q *queue) error {
	if q.more && q.free() == 0 && q.claimsTo <= q.matched {
		return nil
	}
	query := subconfig.Query(&q.Config)
	// Retention or a purge may have deleted the next events. The read then starts after them.
	query.From, query.To = max(q.matched+1, v.Journal().Begin(query)), d.subs.live
	want := min(q.free(), batchEvents)
	if q.claimsTo > q.matched {
		want = batchEvents
	}
	q.more, q.aheadTo = false, max(q.matched, query.To)
	q.deletions = v.Journal().Deletions()
	if query.From > query.To {
		return nil
	}
	findings := q.whereStats // Work on a copy, because other goroutines read q.whereStats while the lock is released here.
	defer func() { q.whereStats = findings }()
	d.mu.Unlock()
	defer d.mu.Lock()
	r := v.Journal().Read(query)
	defer r.Close()
	aheadBytes := 0
	var cache filter.Cache
	for looked := 0; r.Next(); looked++ {
		rec := r.Record()
		if looked == batchLooked || cache.Work() >= batchExamined {
			q.aheadTo = rec.Position - 1
			return nil
		}
		selected, err := findings.selects(&q.Subscription, &rec, &cache)
		if err != nil {
			return err
		}
		if !selected {
			continue
		}
		fitsAhead := want > 0 && len(q.ahead) < readAheadEvents && aheadBytes+len(rec.Event) <= readAheadBytes
		if len(q.ahead) >= want && !fitsAhead || aheadBytes >= pushAheadBytes && q.pushes() {
			q.more, q.aheadTo = true, rec.Position-1
			return nil
		}
		if len(q.ahead) == 0 {
			q.ahead = make([]log.Record, 0, min(max(want, readAheadEvents), int(query.To-rec.Position)+1))
		}
		q.ahead = append(q.ahead, rec.Clone())
		aheadBytes += len(rec.Event)
	}
	if err := r.Err(); err != nil {
		q.aheadTo = max(q.matched, r.Position())
		return ignoreCompacted(err)
	}
	return nil
}

// ignoreCompacted ignores the error that retention deleted events during a read. The next read starts at the
// journal's new beginning.
func ignoreCompacted(err error) error {
	if event.CodeOf(err) == event.CodeCompacted {
		return nil
	}
	return err
}
