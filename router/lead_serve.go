package router

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
)

// feed gives new events to the queues that are live.
func (d *dispatcher) feed() (more bool, err error) {
	v := d.node.View()
	defer v.Close()
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.noticeLevel(v); err != nil {
		return false, err
	}
	if v.Mark.Last <= d.live || d.liveQueues == 0 {
		return false, nil // those that are behind read for themselves
	}
	if d.inbox.behind() {
		return true, nil // the view may have events that must meet a changed filter
	}
	from := max(d.live+1, v.Journal().First())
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
		for q := range d.matcher.candidates(&h) {
			if !q.live || rec.Position <= q.matched || !q.findings.matches(&q.Subscription, &rec, &h, &cache) {
				continue
			}
			if err := d.give(v, q, &rec, &h); err != nil {
				return false, err
			}
		}
		d.live = rec.Position
		if cache.Work() >= batchExamined {
			return true, nil
		}
	}
	if err := r.Err(); err != nil {
		return false, passing(err)
	}
	d.live = min(from+batchFed-1, v.Mark.Last) // purged events are passed too
	return d.live < v.Mark.Last, nil
}

// give hands a live queue its next event, or leaves it where it is.
func (d *dispatcher) give(v *core.View, q *queue, rec *log.Record, h *event.Header) error {
	if q.Paused || q.free() == 0 || q.full() || len(q.again) > 0 {
		d.setLive(q, false)
		q.more, q.matched = true, rec.Position-1
		d.enqueue(q)
		return nil
	}
	return d.take(v, q, rec, h)
}

// setLive notes whether a queue follows the live end.
func (d *dispatcher) setLive(q *queue, live bool) {
	if q.live != live {
		q.live = live
		if live {
			d.liveQueues++
		} else {
			d.liveQueues--
		}
	}
}

// serveAll gives each queue with work a turn, those with a higher priority first.
func (d *dispatcher) serveAll() (more bool, err error) {
	d.mu.Lock()
	work := d.work
	d.work = nil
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
	if d.inbox.behind() { // as in feed
		d.mu.Lock()
		defer d.mu.Unlock()
		for _, q := range work {
			d.enqueue(q)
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
	return len(d.work) > 0, nil
}

// serve hands a batch of a queue's events out.
func (d *dispatcher) serve(v *core.View, q *queue) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.noticeLevel(v); err != nil {
		return err
	}
	if d.byGeneration[q.Generation] != q || !q.hasWork() {
		return nil // gone, or it comes again when that changes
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
		d.enqueue(q)
	}
	return nil
}

// serveAgain hands out the open events that are ready.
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
			d.counts.ended.Add(1) // by a purge, or by retention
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

// serveFresh hands out the next events beyond matched.
func (d *dispatcher) serveFresh(v *core.View, q *queue) error {
	if q.live || q.full() {
		return nil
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
		d.setLive(q, q.matched >= d.live && !q.more)
	}
	if q.claimsTo <= q.matched {
		q.claims, q.claimsTo = nil, 0 // the rest of them does not match
	}
	if len(q.uncovered) > 0 {
		d.advance(q)
	}
	return nil
}

// read reads matching events beyond matched into ahead, as many as there are credits for.
// Without credits it looks up to the next match.
func (d *dispatcher) read(v *core.View, q *queue) error {
	if q.more && q.free() == 0 && q.claimsTo <= q.matched {
		return nil
	}
	if d.liveQueues == 0 {
		d.live = v.Mark.Last // nobody else says how far the live queues are
	}
	query := queryOf(&q.Config)
	// Retention and purges may have ended the next events: then it goes on after them.
	query.From, query.To = max(q.matched+1, v.Journal().Begin(query)), d.live
	want := min(q.free(), batchEvents)
	if q.claimsTo > q.matched {
		want = batchEvents
	}
	q.more, q.aheadTo = false, max(q.matched, query.To)
	if query.From > query.To {
		return nil
	}
	findings := q.findings // others read the original under the lock
	defer func() { q.findings = findings }()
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
		if len(q.ahead) >= want || aheadBytes >= pushAheadBytes && q.pushes() {
			q.more, q.aheadTo = true, rec.Position-1
			return nil
		}
		if len(q.ahead) == 0 {
			q.ahead = make([]log.Record, 0, min(want, int(query.To-rec.Position)+1))
		}
		q.ahead = append(q.ahead, rec.Clone())
		aheadBytes += len(rec.Event)
	}
	if err := r.Err(); err != nil {
		q.aheadTo = max(q.matched, r.Position())
		return passing(err)
	}
	return nil
}

// passing hides that retention ended events while they were read: the next look begins
// where the journal begins then.
func passing(err error) error {
	if event.CodeOf(err) == event.CodeCompacted {
		return nil
	}
	return err
}
