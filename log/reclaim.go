package log

import (
	"context"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// reclaimedPart is the part of a segment's events that rules must have ended for it to be written
// anew: a quarter.
const reclaimedPart = 4

// Reclaim gives back the space of events that rules of retention have ended. It writes one segment
// anew, as Erase does, if rules have passed the whole segment and ended a quarter of its events. It
// reports whether there was such a segment before that of durable, the mark of the state on disk.
func (j *Journal) Reclaim(ctx context.Context, durable Mark, pace store.Pace) (more bool, err error) {
	j.packing.take()
	defer j.packing.release()
	snapshot := j.current.Load()
	if snapshot.purges == nil || j.held() {
		return false, nil
	}
	for _, s := range snapshot.segments {
		if !s.header.sealed || s.header.last >= durable.Segment {
			break
		}
		rules := snapshot.purges.past(s.header.last)
		if len(rules) == s.reclaimed { // nothing has changed since it was looked at
			continue
		}
		ended, err := s.countOf(rules)
		if event.CodeOf(err) == event.CodeCompacted {
			continue // retention takes it
		}
		if err != nil {
			return false, fmt.Errorf("look for events that rules have ended: %w", err)
		}
		s.reclaimed = len(rules)
		if ended < uint64(s.header.last-s.header.first+1)/reclaimedPart {
			continue
		}
		start := time.Now()
		replaced, err := j.replace(ctx, s, snapshot.erasable(), pace)
		if err != nil {
			return false, fmt.Errorf("reclaim space: %w", err)
		}
		if replaced {
			j.cfg.Logger.Info("gave the space of ended events back", "first", uint64(s.header.first), "last", uint64(s.header.last),
				"took", time.Since(start))
		}
		return replaced, nil
	}
	return false, nil
}

// past returns the rules that have passed a position.
func (p *Purges) past(position event.Position) (rules []Rule) {
	for _, r := range p.rules {
		if r.Through >= position {
			rules = append(rules, r)
		}
	}
	return rules
}

// countOf returns about how many events of a sealed segment rules select, by its posting lists.
// Those that several select count for each.
func (s *segment) countOf(rules []Rule) (count uint64, err error) {
	var f file
	if err := f.open(s); err != nil {
		return 0, err
	}
	defer f.close()
	err = guarded(s.path, func() error {
		r := run{f.header.first, f.header.last}
		for _, rule := range rules {
			found, err := f.planRun(kindMerged, r, &Query{StreamPrefix: rule.StreamPrefix, TypePrefix: rule.TypePrefix})
			if err != nil {
				return err
			}
			if found == nil {
				continue
			}
			n, err := found.size()
			if err != nil {
				return err
			}
			count += n
		}
		return nil
	})
	return count, err
}
