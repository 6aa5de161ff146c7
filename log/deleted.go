package log

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
)

// Within returns q, restricted to the stream, the two prefixes and the positions of other. It reports
// false if no name fits both.
func (q Query) Within(other Query) (Query, bool) {
	if q.Stream == "" {
		q.Stream = other.Stream
	}
	q.From = max(q.From, other.From)
	if q.To == 0 || other.To != 0 && other.To < q.To {
		q.To = other.To
	}
	fits := narrowPrefix(&q.StreamPrefix, other.StreamPrefix) && narrowPrefix(&q.TypePrefix, other.TypePrefix) &&
		(other.Stream == "" || q.Stream == other.Stream) && (q.Stream == "" || strings.HasPrefix(q.Stream, q.StreamPrefix)) &&
		(len(q.Types) == 0 || slices.ContainsFunc(q.Types, func(typ string) bool { return strings.HasPrefix(typ, q.TypePrefix) }))
	return q, fits
}

// narrowPrefix makes prefix that of the names which begin with both. It reports false if no name does.
func narrowPrefix(prefix *string, other string) bool {
	if strings.HasPrefix(other, *prefix) {
		*prefix = other
	}
	return strings.HasPrefix(*prefix, other)
}

// Deleted returns the last position at which retention, a rule or a purge may have deleted an event that q
// selects. It is 0 if none can have. Rules and purges of the streams that ignore reports do not count;
// ignore gets a name or a prefix.
func (v *View) Deleted(q Query, ignore func(streams string) bool) event.Position {
	last, purges := v.First()-1, v.snapshot.purges
	if purges == nil {
		return last
	}
	for _, r := range purges.rules {
		if _, overlap := q.Within(Query{StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix}); overlap && !ignore(r.StreamPrefix) {
			last = max(last, r.Through)
		}
	}
	if q.Stream != "" {
		return max(last, purges.Through(q.Stream))
	}
	treesToRead(purges).through.Ascend(q.StreamPrefix, func(stream string, through event.Position) bool {
		selected := strings.HasPrefix(stream, q.StreamPrefix)
		if selected && through > last && !ignore(stream) {
			last = through
		}
		return selected
	})
	return last
}

// PurgedThrough returns the position up to which a purge has deleted a stream's events, or 0.
func (v *View) PurgedThrough(stream string) event.Position { return v.snapshot.purges.Through(stream) }

// Deletions are the purges and rules of a view. They stay valid after its Close.
type Deletions struct{ purges *Purges }

// Deletions returns the view's purges and rules, for DeletedSince.
func (v *View) Deletions() Deletions { return Deletions{v.snapshot.purges} }

// DeletedSince is like Deleted, for the purges and rules that an earlier view did not have. It returns 0 if none of
// them reaches q.From.
func (v *View) DeletedSince(earlier Deletions, q Query, ignore func(streams string) bool) event.Position {
	now, old := v.snapshot.purges, earlier.purges
	if now == nil || now == old || max(now.purged, now.ruled) < q.From {
		return 0
	}
	var added Purges
	for _, r := range now.rules {
		if old == nil || !slices.Contains(old.rules, r) {
			added.SetRule(r)
		}
	}
	prefix := cmp.Or(q.Stream, q.StreamPrefix)
	treesToRead(now).through.Ascend(prefix, func(stream string, through event.Position) bool {
		if through >= q.From && through > old.Through(stream) {
			added.Set(stream, through)
		}
		return q.Stream == "" && strings.HasPrefix(stream, prefix)
	})
	only := v.WithPurged()
	only.snapshot.purges = &added
	last := only.Deleted(q, ignore)
	if last < q.From {
		return 0
	}
	return last
}

// Reaches reports whether the record at p may have a stamp of at least since. The record may be deleted:
// its stamp is known for as long as its segment is there.
func (v *View) Reaches(since int64, p event.Position) (bool, error) {
	all := *v.snapshot
	all.mark.First = 1
	first, err := all.search(since)
	oldest := all.durable + 1
	if len(all.segments) > 0 {
		oldest = all.segments[0].header.first
	}
	if event.CodeOf(err) == event.CodeCompacted {
		return true, nil
	}
	return since <= v.Stamp() && (first <= p || first == oldest), err
}

// WithPurged returns a view that also has the records which purges and rules hide, until an erasure takes
// them. It is for finding out what a reader has lost: nobody may be given these records. It is valid as long
// as v is, and its readers must be closed.
func (v *View) WithPurged() *View {
	all := *v.snapshot
	all.purges = nil
	return &View{snapshot: &all}
}

// StampOfDeleted returns the stamp of the record at p if its event is deleted, and was in the given stream or in a stream
// below it. Otherwise it returns 0. It also works after an erasure, but not below First.
func (v *View) StampOfDeleted(p event.Position, stream string) (int64, error) {
	if p < v.First() {
		return 0, nil
	}
	r, err := v.stored(p)
	if err != nil || !v.snapshot.purges.hides(&r) || !strings.HasPrefix(r.Stream+"/", stream+"/") {
		return 0, err
	}
	return r.Stamp, nil
}

// IsPurgedEvent reports whether the event at p was purged by its position, and not by a rule or a purge of its stream.
func (v *View) IsPurgedEvent(p event.Position) bool { return v.snapshot.purges.HasEvent(p) }

// CheckShown returns *event.Error compacted if v hides a record of WithPurged.
func (v *View) CheckShown(r *Record) error {
	_, err := v.unlessPurged(*r, nil)
	return err
}
