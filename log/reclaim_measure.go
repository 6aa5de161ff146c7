package log

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
)

// waste says how much of a sealed segment's file belongs to deleted events. It is kept in memory only.
type waste struct {
	// rules and singles are how many rules had passed the segment, and how many of its events were purged singly, when
	// it was measured. The measurement holds until one of them changes.
	rules, singles int
	// ruled says that these rules have ended so many events that the segment is to be written anew.
	ruled bool
	// purged is about how many bytes in the file belong to events that are purged singly. It is 0 only if the file has
	// no such event. stored is the size of all rows of records.
	purged, stored int64
}

func (w *waste) due() bool { return w.ruled || w.purged > 0 && w.purged >= w.stored/reclaimedPart }

// measure brings the segment's waste up to date, and reports whether it had to read the file for that.
func (s *segmentState) measure(purges *Purges) (read bool, err error) {
	r := run{s.header.first, s.header.last}
	w, rules := s.waste, purges.past(r.hi)
	w.rules, w.singles = len(rules), purges.countIn(r)
	if w == s.waste {
		return false, nil
	}
	var f file
	if err := f.open(s.segment); err != nil {
		return true, err
	}
	defer f.close()
	err = guarded(s.path, func() (err error) {
		if w.rules != s.waste.rules {
			ended, err := f.countRuled(rules)
			if err != nil {
				return err
			}
			w.ruled = ended > 0 && ended >= uint64(r.hi-r.lo+1)/reclaimedPart
		}
		if w.singles != s.waste.singles {
			w.purged, w.stored, err = f.weighSingles(purges)
		}
		return err
	})
	if err == nil {
		s.waste = w
	}
	return true, err
}

// past returns the rules that have passed a position.
func (p *Purges) past(position event.Position) (rules []Rule) {
	if p == nil {
		return nil
	}
	for _, r := range p.rules {
		if r.Through >= position {
			rules = append(rules, r)
		}
	}
	return rules
}

// countRuled returns about how many events of a sealed segment rules select, by its posting lists.
// Those that several select count for each.
func (f *file) countRuled(rules []Rule) (count uint64, err error) {
	for _, rule := range rules {
		found, err := f.planRun(kindMerged, run{f.header.first, f.header.last}, &Query{StreamPrefix: rule.StreamPrefix, TypePrefix: rule.TypePrefix})
		if err != nil {
			return 0, err
		}
		if found == nil {
			continue
		}
		n, err := found.size()
		if err != nil {
			return 0, err
		}
		count += n
	}
	return count, nil
}

// weighSingles returns about how many bytes of a sealed segment belong to events that are purged singly, and how many
// all its rows of records have. It decodes no record: the events that are left in a row share its size equally. That
// is exact for a large event, which has a row of its own.
func (f *file) weighSingles(purges *Purges) (purged, stored int64, err error) {
	left, err := f.unerased()
	if err != nil {
		return 0, 0, err
	}
	key, value, err := f.cursor.First()
	for err == nil && key != nil {
		if len(key) != 8 {
			return 0, 0, corrupt(f.segment.path, string(bucketRecords), key, "the key is no position")
		}
		first, size, end := event.Position(binary.BigEndian.Uint64(key)), int64(len(value)), f.header.last+1
		if key, value, err = f.cursor.Next(); len(key) == 8 {
			end = event.Position(binary.BigEndian.Uint64(key))
		}
		var events, hidden int64
		for p := left.next(first); p != 0 && p < end; p = left.next(p + 1) {
			events++
			if purges.HasEvent(p) {
				hidden++
			}
		}
		stored += size
		if hidden > 0 {
			purged += max(size*hidden/events, 1)
		}
	}
	return purged, stored, err
}

// unerased returns the positions of a sealed segment whose events are in its file. Only they are in posting lists.
func (f *file) unerased() (*positionSet, error) {
	r := run{f.header.first, f.header.last}
	bucket, err := f.pages.WholeBucket(r.name(kindMerged))
	if err != nil {
		return nil, err
	}
	p := planner{path: f.segment.path, run: r, bucket: bucket, cursor: bucket.Cursor()}
	return p.readStreams("")
}

// cleaned notes that the segment's file has no event left that purges hide singly or by rules.
func (s *segmentState) cleaned(purges *Purges) {
	s.waste = waste{rules: len(purges.past(s.header.last)), singles: purges.countIn(run{s.header.first, s.header.last})}
}
