package dedup

import (
	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
)

// If a commit has at most this many events, duplicates within it are found by a linear search.
const stagedByScan = 16

// staged holds the fingerprints of the events that the current commit has appended so far. A fingerprint is a set of
// hashes by which a duplicate of the event is recognized.
type staged struct {
	list []event.Fingerprint
	// earlier[i] is the position of a purged event with the same identity as list[i], or 0 if there is none.
	earlier []event.Position
	// This map finds an event in the list by its id. It is built only once the list has more than stagedByScan events.
	index map[codec.EventID]int
}

func (s *staged) find(id codec.EventID) int {
	if len(s.list) <= stagedByScan {
		for i := range s.list {
			if codec.IDOf(&s.list[i]) == id {
				return i
			}
		}
		return -1
	}
	if i, ok := s.index[id]; ok {
		return i
	}
	return -1
}

func (s *staged) add(f *event.Fingerprint, earlier event.Position) {
	s.list, s.earlier = append(s.list, *f), append(s.earlier, earlier)
	if len(s.list) <= stagedByScan {
		return
	}
	if s.index == nil {
		s.index = make(map[codec.EventID]int)
	}
	if len(s.index) == 0 {
		for i := range s.list {
			s.index[codec.IDOf(&s.list[i])] = i
		}
	}
	s.index[codec.IDOf(f)] = len(s.list) - 1
}

// truncate keeps the hashes of the commit's first n events, and forgets the later events.
func (s *staged) truncate(n int) {
	for i := n; i < len(s.list) && len(s.index) > 0; i++ {
		delete(s.index, codec.IDOf(&s.list[i]))
	}
	s.list, s.earlier = s.list[:n], s.earlier[:n]
}

func (s *staged) reset() {
	s.list, s.earlier = s.list[:0], s.earlier[:0]
	clear(s.index)
}
