package log

import (
	"math/bits"

	"github.com/edri-io/edri/event"
)

// positionSet holds positions of a run, a bit for each that the run has.
type positionSet struct {
	run   run
	words []uint64
	count uint64
}

func newPositionSet(r run) *positionSet {
	return &positionSet{run: r, words: make([]uint64, (r.hi-r.lo)/64+1)}
}

// add adds positions, which must be distinct from those added before.
func (s *positionSet) add(positions []event.Position) error {
	for _, p := range positions {
		if p < s.run.lo || p > s.run.hi {
			return errPostings
		}
		i := p - s.run.lo
		s.words[i/64] |= 1 << (i % 64)
	}
	s.count += uint64(len(positions))
	return nil
}

func (s *positionSet) has(p event.Position) bool { return s.next(p) == p }

// next returns the first position at or after p, 0 if there is none.
func (s *positionSet) next(p event.Position) event.Position {
	if p > s.run.hi {
		return 0
	}
	i := max(p, s.run.lo) - s.run.lo
	word := s.words[i/64] &^ (1<<(i%64) - 1)
	for at := i / 64; ; word = s.words[at] {
		if word != 0 {
			return s.run.lo + at*64 + event.Position(bits.TrailingZeros64(word))
		}
		at++
		if int(at) == len(s.words) {
			return 0
		}
	}
}

// previous returns the last position at or before p, 0 if there is none.
func (s *positionSet) previous(p event.Position) event.Position {
	if p < s.run.lo {
		return 0
	}
	i := min(p, s.run.hi) - s.run.lo
	word := s.words[i/64] << (63 - i%64) >> (63 - i%64)
	for at := i / 64; ; word = s.words[at] {
		if word != 0 {
			return s.run.lo + at*64 + event.Position(63-bits.LeadingZeros64(word))
		}
		if at == 0 {
			return 0
		}
		at--
	}
}
