package router

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
)

// The leader counts the events that an old filter selects and the subscription skips: those that waited at
// the change, and later ones while a member wants the old filter (lead_filters_wanted.go).
const (
	// tallyEvery is the least time between two announcements of one change.
	tallyEvery = time.Minute
	// The count of an old filter is kept for skippedFor after its last event, and for wantedFor after its last member.
	skippedFor = 24 * time.Hour
	wantedFor  = time.Hour
	// maxUnwritten is how many positions the next leader may have to count again.
	maxUnwritten = 1_000_000
)

// filterChange is an old filter in the leader's memory. It belongs to the dispatcher's goroutine.
type filterChange struct {
	oldFilter
	was Subscription

	wantedBy *Member // nil: by no member at present
	wanted   int64   // when it was last wanted, or loaded

	written   skipTally      // as it was last proposed
	writing   bool           // the outcome of that is not known yet
	untold    event.Position // the first event that written lacks; 0: none
	announced int64          // when events were last proposed
}

func viewOldFilters(v *core.View, generation uint64) ([]oldFilter, error) {
	return readOldFilters(v.Scan(machineName, numberKey(kindOldFilter, generation), eventsEnd(kindOldFilter, generation), false))
}

// loadChanges takes over the old filters of a queue, and returns those that are new to this leader.
func (d *dispatcher) loadChanges(v *core.View, q *queue) (added []*filterChange, _ error) {
	rows, err := viewOldFilters(v, q.Generation)
	if err != nil {
		return nil, err
	}
	known := d.changes[q]
	delete(d.changes, q)
	for _, row := range rows {
		if i := slices.IndexFunc(known, func(c *filterChange) bool { return c.stamp == row.stamp }); i >= 0 {
			known[i].byStart = row.byStart
			d.changes[q] = append(d.changes[q], known[i])
			continue
		}
		c := &filterChange{oldFilter: row, written: row.skipTally, wanted: d.node.Now()}
		if err := c.was.configure(q.Config.Name, row.config, q.meaning); err != nil {
			return nil, err
		}
		d.changes[q] = append(d.changes[q], c)
		added = append(added, c)
	}
	return added, nil
}

// reloadChanges is loadChanges for a queue that has matched by the old filter until now.
func (d *dispatcher) reloadChanges(v *core.View, q *queue) error {
	added, err := d.loadChanges(v, q)
	for _, c := range added {
		d.advance(q) // else the next leader would judge delivered events by the new filter
		c.passed = max(c.passed, q.matched)
		c.counted = c.passed
		earlier := d.changes[q][:slices.Index(d.changes[q], c)]
		var connected int
		c.programs, connected = q.programsBefore(c, earlier)
		if connected > 0 {
			d.logger.Warn("a program's start changed the filter of a subscription while members with the earlier filter run",
				"subscription", q.Config.Name, "members", connected, "by", q.Actor)
		}
		if q.mayLackPrograms(c, earlier) {
			c.programs = append(c.programs, anyProgram)
		}
		d.writeTally(q, c, false)
	}
	return err
}

// tickChanges extends the counts of the filters that are still wanted, and commits those that are due.
func (d *dispatcher) tickChanges(now int64) {
	d.counting = d.counting[:0]
	if len(d.changes) == 0 {
		return
	}
	v := d.node.View()
	defer v.Close()
	for q, changes := range d.changes {
		for i, c := range changes {
			c.wantedBy = q.wanter(c, now)
			if c.wantedBy != nil {
				c.wanted, c.through = now, v.Mark.Last
			}
			switch {
			case c.writing:
			case c.isDue(now):
				d.writeTally(q, c, false)
			case i == 0 && c.isOver(now): // the count of a change needs the later ones
				d.writeTally(q, c, true)
			}
		}
		d.counting = append(d.counting, q)
	}
}

func (c *filterChange) isDue(now int64) bool {
	switch {
	case c.counted < c.end:
		return false // the waiting events are told as one number
	case c.untold != 0:
		return c.announced == 0 || c.wantedBy == nil && c.counted >= c.through || now-c.announced >= int64(tallyEvery)
	}
	return c.written.counted < c.end || c.counted-c.written.counted >= maxUnwritten || c.wantedBy == nil && c.through > c.written.through
}

func (c *filterChange) isOver(now int64) bool {
	return c.counted >= c.through && now-c.wanted >= int64(wantedFor) && !c.alarms(now)
}

func (d *dispatcher) writeTally(q *queue, c *filterChange, closes bool) {
	o := tallyOp{generation: q.Generation, stamp: c.stamp, from: c.untold, closes: closes, skipTally: c.skipTally}
	if c.untold != 0 {
		c.announced = d.node.Now()
		d.logger.Warn("a changed filter skips events", "subscription", q.Config.Name, "events", c.events-c.written.events,
			"from", uint64(c.untold), "to", uint64(c.last))
	}
	c.written, c.writing, c.untold = c.skipTally, true, 0
	d.proposeTally(c, o.encode())
}

// proposeTally repeats the operation until it is known to be applied.
func (d *dispatcher) proposeTally(c *filterChange, body []byte) {
	d.node.Enqueue(ops.TallySkipped, body, func(err *event.Error) {
		d.inbox.add(outcome{failed: err != nil, then: func() {
			if err != nil {
				d.proposeTally(c, body)
			} else {
				c.writing = false
			}
		}})
	})
}

// countSkipped counts a batch for the next queue, and reports whether there is more. It needs no lock.
func (d *dispatcher) countSkipped() (more bool, err error) {
	if len(d.counting) == 0 {
		return false, nil
	}
	q := d.counting[0]
	d.counting = d.counting[1:]
	for i, c := range d.changes[q] {
		// A later event counts once the queue has passed it. Until then the old filter may come back.
		to := min(c.through, max(c.end, q.position(d.live)))
		if c.counted < to {
			d.counting = append(d.counting, q)
			return true, d.countBatch(q, c, d.changes[q][i+1:], to)
		}
	}
	return len(d.counting) > 0, nil
}

func (d *dispatcher) countBatch(q *queue, c *filterChange, later []*filterChange, to event.Position) error {
	v := d.node.View()
	defer v.Close()
	query := queryOf(&c.was.Config)
	query.From, query.To = max(c.counted+1, v.Journal().Begin(query)), to
	if query.From > query.To {
		c.counted = to
		return nil
	}
	r := v.Journal().Read(query)
	defer r.Close()
	var cache filter.Cache
	for looked := 1; r.Next(); looked++ {
		rec := r.Record()
		skipped, err := q.skips(c, later, &rec, &cache)
		if err != nil {
			return fmt.Errorf("count the events that %q skips: %w", q.Config.Name, err)
		}
		if skipped {
			c.events++
			c.first, c.untold = cmp.Or(c.first, rec.Position), cmp.Or(c.untold, rec.Position)
			c.last, c.found = rec.Position, d.node.Now()
		}
		c.counted = rec.Position
		if looked == batchLooked || cache.Work() >= batchExamined {
			return nil
		}
	}
	if r.Err() == nil {
		c.counted = to
	}
	return passing(r.Err())
}

// skips reports whether an event counts for a change. An event that a later change counts does not.
func (q *queue) skips(c *filterChange, later []*filterChange, rec *log.Record, cache *filter.Cache) (bool, error) {
	cache.Reset()
	h, err := event.ScanHeader(rec.Event)
	if err != nil || !matches(&c.was, &h, rec.Stream, rec.Stamp, cache) {
		return false, err
	}
	for _, next := range later {
		selected := matches(&next.was, &h, rec.Stream, rec.Stamp, cache)
		switch {
		case rec.Position <= next.passed: // that filter has judged it
			return !selected, nil
		case rec.Position <= next.through && selected:
			return false, nil
		}
	}
	return !matches(&q.Subscription, &h, rec.Stream, rec.Stamp, cache), nil
}
