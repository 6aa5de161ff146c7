package leader

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/views"
)

// After a filter change, the leader counts the events that the old filter selects and the new filter skips. It counts
// the backlog at the time of the change. It also counts later events, as long as a member expects the old filter
// (filter_changes_members.go).
const (
	// tallyEvery is the minimum time between two reports of the events that one filter change has skipped.
	tallyEvery = time.Minute
	// These durations say how long the leader remembers a replaced filter and its count of skipped events. skippedFor
	// runs from the last skipped event. wantedFor runs from the last time that a member expected the filter.
	skippedFor = 24 * time.Hour
	wantedFor  = time.Hour
	// maxUnwritten is how many positions the leader searches for skipped events before it saves its progress. It limits
	// the work that the next leader must repeat.
	maxUnwritten = 1_000_000
)

// filterChange tracks a replaced filter of a subscription, and the events that were skipped because of the change. Only
// the dispatcher's goroutine uses it.
type filterChange struct {
	rows.OldFilter
	was views.Subscription

	wantedBy *Member // a member that expects the old filter, or nil
	wanted   int64   // when a member last expected the filter, or when it was loaded

	written          rows.SkipTally // the count of skipped events that the leader last proposed to save
	writing          bool           // true while a proposal to save the count is in flight
	firstUnannounced event.Position // the first skipped event that has not been reported yet, or 0
	announced        int64          // when the leader last proposed to report newly skipped events
}

// The type filterChanges counts and reports the events that subscriptions skip after a change of filter.
type filterChanges struct {
	node    Node
	logger  *slog.Logger
	inbox   *inbox.Inbox
	subs    *subscriptions
	cursors *cursors

	// The map has each subscription's replaced filters, oldest first. The list has the subscriptions whose skipped
	// events may not all be counted yet. Only the dispatcher's goroutine uses them.
	changes  map[*queue][]*filterChange
	counting []*queue
}

// loadChanges loads the replaced filters of a subscription, and returns the filters that this leader did not know yet.
func (f *filterChanges) loadChanges(v *core.View, q *queue) (added []*filterChange, _ error) {
	rows, err := rows.ViewOldFilters(v, q.Generation)
	if err != nil {
		return nil, err
	}
	known := f.changes[q]
	delete(f.changes, q)
	for _, row := range rows {
		if i := slices.IndexFunc(known, func(c *filterChange) bool { return c.Stamp == row.Stamp }); i >= 0 {
			known[i].ByStart = row.ByStart
			f.changes[q] = append(f.changes[q], known[i])
			continue
		}
		c := &filterChange{OldFilter: row, written: row.SkipTally, wanted: f.node.Now()}
		if err := c.was.Configure(q.Config.Name, row.Config, q.Meaning); err != nil {
			return nil, err
		}
		f.changes[q] = append(f.changes[q], c)
		added = append(added, c)
	}
	return added, nil
}

// reloadChanges loads the replaced filters after a running subscription was updated. For each new change, it records
// how far the old filter was used, and which consumer programs still expect it.
func (f *filterChanges) reloadChanges(v *core.View, q *queue) error {
	added, err := f.loadChanges(v, q)
	for _, c := range added {
		// Commit the cursor, or the next leader would apply the new filter to events that are already delivered.
		f.cursors.advance(q)
		c.Passed = max(c.Passed, q.matched)
		c.Counted = c.Passed
		earlier := f.changes[q][:slices.Index(f.changes[q], c)]
		var connected int
		c.Programs, connected = q.programsBefore(c, earlier)
		if connected > 0 {
			f.logger.Warn("a program's start changed the filter of a subscription while members with the earlier filter run",
				"subscription", q.Config.Name, "members", connected, "by", q.Actor)
		}
		if q.mayLackPrograms(c, earlier) {
			c.Programs = append(c.Programs, rows.AnyProgram)
		}
		f.writeTally(q, c, false)
	}
	return err
}

// tickChanges does the periodic work for replaced filters. While a member still expects such a filter, the count of
// skipped events is extended to the journal's end. tickChanges also commits the counts that are due.
func (f *filterChanges) tickChanges(now int64) {
	f.counting = f.counting[:0]
	if len(f.changes) == 0 {
		return
	}
	v := f.node.View()
	defer v.Close()
	for q, changes := range f.changes {
		for i, c := range changes {
			c.wantedBy = q.memberExpecting(c, now)
			if c.wantedBy != nil {
				c.wanted, c.Through = now, v.Mark.Last
			}
			switch {
			case c.writing:
			case c.isDue(now):
				f.writeTally(q, c, false)
			case i == 0 && c.isOver(now):
				// Delete only the oldest filter change, because the count for a change needs the filters of all later
				// changes.
				f.writeTally(q, c, true)
			}
		}
		f.counting = append(f.counting, q)
	}
}

func (c *filterChange) isDue(now int64) bool {
	switch {
	case c.Counted < c.End:
		return false // Count the whole backlog first, so that it is announced as one number.
	case c.firstUnannounced != 0:
		return c.announced == 0 || c.wantedBy == nil && c.Counted >= c.Through || now-c.announced >= int64(tallyEvery)
	}
	return c.written.Counted < c.End || c.Counted-c.written.Counted >= maxUnwritten || c.wantedBy == nil && c.Through > c.written.Through
}

func (c *filterChange) isOver(now int64) bool {
	return c.Counted >= c.Through && now-c.wanted >= int64(wantedFor) && !c.alarms(now)
}

func (f *filterChanges) writeTally(q *queue, c *filterChange, closes bool) {
	o := routerop.Tally{Generation: q.Generation, Stamp: c.Stamp, From: c.firstUnannounced, Closes: closes, SkipTally: c.SkipTally}
	if c.firstUnannounced != 0 {
		c.announced = f.node.Now()
		f.logger.Warn("a changed filter skips events", "subscription", q.Config.Name, "events", c.Events-c.written.Events,
			"from", uint64(c.firstUnannounced), "to", uint64(c.Last))
	}
	c.written, c.writing, c.firstUnannounced = c.SkipTally, true, 0
	f.proposeTally(c, o.Encode())
}

// proposeTally proposes to save a count of skipped events, and retries until the operation is known to be applied.
func (f *filterChanges) proposeTally(c *filterChange, body []byte) {
	f.node.Enqueue(ops.TallySkipped, body, func(err *event.Error) {
		f.inbox.Add(inbox.Outcome{Failed: err != nil, Then: func() {
			if err != nil {
				f.proposeTally(c, body)
			} else {
				c.writing = false
			}
		}})
	})
}

// countSkipped searches one batch of the journal for events that a filter change has skipped. The subscriptions take
// turns. It reports whether work remains, and it needs no lock.
func (f *filterChanges) countSkipped() (more bool, err error) {
	if len(f.counting) == 0 {
		return false, nil
	}
	q := f.counting[0]
	f.counting = f.counting[1:]
	for i, c := range f.changes[q] {
		// An event that is newer than the filter change counts as skipped only once the subscription has passed it.
		// Until then, someone may restore the old filter.
		to := min(c.Through, max(c.End, q.position(f.subs.live)))
		if c.Counted < to {
			f.counting = append(f.counting, q)
			return true, f.countBatch(q, c, f.changes[q][i+1:], to)
		}
	}
	return len(f.counting) > 0, nil
}

func (f *filterChanges) countBatch(q *queue, c *filterChange, later []*filterChange, to event.Position) error {
	v := f.node.View()
	defer v.Close()
	query := subconfig.Query(&c.was.Config)
	query.From, query.To = max(c.Counted+1, v.Journal().Begin(query)), to
	if query.From > query.To {
		c.Counted = to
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
			c.Events++
			c.First, c.firstUnannounced = cmp.Or(c.First, rec.Position), cmp.Or(c.firstUnannounced, rec.Position)
			c.Last, c.Found = rec.Position, f.node.Now()
		}
		c.Counted = rec.Position
		if looked == batchLooked || cache.Work() >= batchExamined {
			return nil
		}
	}
	if r.Err() == nil {
		c.Counted = to
	}
	return ignoreCompacted(r.Err())
}

// skips reports whether the filter change c made the subscription skip an event. It returns false if the skip is
// attributed to a later filter change.
func (q *queue) skips(c *filterChange, later []*filterChange, rec *log.Record, cache *filter.Cache) (bool, error) {
	cache.Reset()
	h, err := event.ScanHeader(rec.Event)
	if err != nil || !views.Matches(&c.was, &h, rec.Stream, rec.Stamp, cache) {
		return false, err
	}
	for _, next := range later {
		selected := views.Matches(&next.was, &h, rec.Stream, rec.Stamp, cache)
		switch {
		case rec.Position <= next.Passed:
			// This later filter was in effect when the subscription's cursor reached the event.
			return !selected, nil
		case rec.Position <= next.Through && selected:
			return false, nil
		}
	}
	return !views.Matches(&q.Subscription, &h, rec.Stream, rec.Stamp, cache), nil
}
