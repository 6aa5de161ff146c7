package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// planRelease returns the operation that gives up a subscription's events before q.releaseBefore. Apply cannot read the
// journal, so the operation says which of these events exist and match. All subscriptions of one scan share the search,
// and so its limit on the events that it reads.
func planRelease(s *core.Search, q *queue) ([]byte, error) {
	if s.View.Feature < feature.RecordedLosses {
		return encodeRelease(q.Generation, q.releaseBefore, maxRelease), nil
	}
	sub, _, err := SubscriptionOf(s.View, q.Config.Name)
	if err != nil || sub.Generation != q.Generation {
		return nil, err // A seek or a deletion has ended the generation.
	}
	s.From, s.To = s.View.Mark.First, q.releaseBefore-1
	gone, err := findGonePending(s, q.Generation)
	if err != nil {
		return nil, err
	}
	var ahead core.Loss
	if err := countAhead(s, &sub, &ahead); err != nil {
		return nil, err
	}
	return appendReleased(encodeRelease(q.Generation, s.To+1, maxRelease), ahead.Lost(), gone), nil
}

// findGonePending returns the pending events in the search's range that a purge or a rule has already deleted. Their
// loss is recorded. If the range has more than maxRelease pending events, findGonePending shortens it.
func findGonePending(s *core.Search, generation uint64) (gone []event.Position, _ error) {
	it := viewEvents(s.View, generation, s.From, s.To+1)
	defer it.Close()
	for pending := 0; it.Next(); {
		if it.done {
			continue
		}
		if pending == maxRelease {
			s.To = it.position - 1
			break
		}
		pending++
		exists, err := s.Deletes(it.position)
		if err != nil {
			return nil, err
		}
		if !exists {
			gone = append(gone, it.position)
		}
	}
	return gone, it.Err()
}
