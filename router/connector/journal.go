package connector

import (
	"context"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/router/links"
)

const (
	// If a link has no events to copy, it still sends an empty batch, so that the destination records its progress. It
	// does so after the time moveEvery, or after it has passed movePositions events.
	moveEvery     = 5 * time.Second
	movePositions = 100_000
	// gatherTime is a short delay that lets the events of a busy journal accumulate into one batch.
	gatherTime = 2 * time.Millisecond
)

// journal reads the events that a link sends from this node's journal.
type journal struct {
	node    Node
	watcher *wake.Watcher
	link    string
	caller  consensus.Caller
	peer    event.Epoch // the destination's epoch
	selection
}

var _ source = (*journal)(nil)

func (j *journal) read(ctx context.Context, after event.Position, yield func(*batch) error) error {
	var given time.Time
	var fit batchSizer
	size := 0
	for looked := after; ; {
		b, err := j.scan(after, looked, size, fit.full())
		if err != nil {
			return err
		}
		looked = b.to
		if b.count > 0 || b.gap != 0 || looked-after >= movePositions || looked > after && time.Since(given) >= moveEvery {
			after, size, given = b.to, len(b.rows), time.Now()
			if err := yield(b); err != nil {
				return err
			}
			fit.taken(size)
		}
		if looked < b.end {
			if err := ctx.Err(); err != nil {
				return err
			}
			continue
		}
		patience := moveEvery
		if looked > after {
			patience -= time.Since(given)
		}
		if looked, err = j.wait(ctx, looked, after+movePositions, patience); err != nil {
			return err
		}
		if err := timing.Sleep(ctx, gatherTime-time.Since(given)); err != nil {
			return err
		}
	}
}

// scan returns the next batch of events to send after a position. It skips the range (after, looked], which is known to
// have nothing to send. The last two arguments are the batch's expected size in bytes, and the size at which it is
// full.
func (j *journal) scan(after, looked event.Position, size, full int) (*batch, error) {
	v := j.node.View()
	defer v.Close()
	l, err := j.allowed(v)
	if err != nil {
		return nil, err
	}
	own, err := v.Lineage()
	if err != nil {
		return nil, err
	}
	records := v.Journal()
	b := &batch{from: after, to: max(looked, records.Last()), end: records.Last(), stamp: records.Stamp()}
	// Report purged events that were not sent. Compare with the start of the batch, because the search for new events
	// may already have moved past the purged events.
	if len(j.wants) > 0 && l.Purged > after {
		b.gap = l.Purged
	}
	if len(j.wants) == 0 || looked >= b.end {
		return b, nil
	}
	lost, err := lostAfter(v, l, looked)
	if err != nil {
		return nil, err
	}
	b.gap = max(b.gap, lost)
	q := j.query()
	if q.From = max(looked+1, records.Begin(q)); q.From > b.end {
		return b, nil
	}
	q.To = min(b.end, q.From+movePositions-1)
	b.to = q.To
	if l.Config.Rate > 0 {
		full = int(min(max(l.Config.Rate, minBatchBytes), int64(full)))
	}
	var route []byte
	r := records.Read(q)
	for r.Next() {
		record := r.Record()
		h, err := event.ScanHeader(record.Event)
		if err != nil {
			return nil, err
		}
		if !j.chooses(&record, &h) {
			continue
		}
		if b.rows == nil {
			b.rows = make([]byte, 0, size+size/8)
		}
		route = origin.Copy(route[:0], record.Origin, own, l.Number(), record.Position)
		b.add(record.Position, record.Stamp, record.Stream, route, record.Event)
		if b.count == maxBatchEvents || len(b.rows) >= full {
			b.to = record.Position
			break
		}
	}
	return b, r.Err()
}

// allowed returns the link, if the caller may read events over it now. The caller needs permission to read all selected
// streams. If forbidden events were just left out, the link would move past them and never copy them.
func (j *journal) allowed(v *core.View) (*links.Link, error) {
	l, err := links.Get(v, j.link)
	if err != nil {
		return nil, err
	}
	if err := l.Admits(j.caller.Principal, v.Epoch, j.peer); err != nil {
		return nil, err
	}
	rights := []core.Right{links.Right(core.Connect, j.link)}
	if len(j.wants) > 0 {
		rights = append(rights, core.Selects("", j.streamPrefix, false))
	}
	return l, needs(j.caller, rights...)
}

// wasRolledBack reports whether this journal has lost events that the other cluster already received, although the
// epoch is unchanged. It takes the position up to which that cluster has received events, and the time that was sent
// with that position (see links.Link.Stamp).
func wasRolledBack(v *core.View, cursor event.Position, stamp int64) (bool, error) {
	if beyond := cursor > v.Journal().Last(); beyond || stamp == 0 {
		return beyond, nil
	}
	newer, err := v.Journal().Since(stamp + 1)
	return newer <= cursor && err == nil, err
}

// lostAfter returns the position up to which retention has deleted events that the link may send. It returns 0 if no
// such events were deleted after the given position.
func lostAfter(v *core.View, l *links.Link, after event.Position) (event.Position, error) {
	lost := v.Journal().First() - 1
	if v.Journal().Ruled() > max(after, l.Ruled) {
		rules, err := v.Rules()
		if err != nil {
			return 0, err
		}
		for _, r := range rules {
			if r.Through > l.Ruled && l.Config.Overlaps(r.StreamPrefix, r.TypePrefix) {
				lost = max(lost, r.Through)
			}
		}
	}
	if lost <= after {
		return 0, nil
	}
	return lost, nil
}

// oldest returns the position and stamp of the first selected event after a position, or a zero entry. The search is
// limited to the given number of positions. Beyond that, it assumes that the next event is selected.
func (s *selection) oldest(v *core.View, after, positions event.Position) (entry, error) {
	records, q := v.Journal(), s.query()
	if q.From = max(after+1, records.Begin(q)); len(s.wants) == 0 || q.From > records.Last() {
		return entry{}, nil
	}
	r := records.Read(q)
	defer r.Close()
	for r.Next() {
		record := r.Record()
		h, err := event.ScanHeader(record.Event)
		if err != nil {
			return entry{}, err
		}
		if s.chooses(&record, &h) || record.Position > q.From+positions {
			return entry{position: record.Position, stamp: record.Stamp}, nil
		}
	}
	return entry{}, r.Err()
}
