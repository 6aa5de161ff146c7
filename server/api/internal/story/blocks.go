package story

import (
	"hash/maphash"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// blockSize is how many positions are read at a time where no index helps.
const blockSize = 256

// Ids are compared by hashes of 63 bits with a random seed, so no two of a window are alike.
var seed = maphash.MakeSeed()

// block has what links the events of blockSize positions.
type block struct {
	// The hashes of the events' ids and correlation ids; 0: there is none.
	ids, correlations [blockSize]uint64
	// caused are the events with edricause. loose are the other events with a causationid.
	caused []Event
	loose  []*entry
	taken  bool // by the search for consequences
}

func hashOf(text []byte) uint64 {
	if len(text) == 0 {
		return 0
	}
	return maphash.Bytes(seed, text) | 1
}

// block returns the block with a position. It is empty if the search has reached its bounds.
func (s *search) block(p event.Position) (*block, error) {
	first := p - p%blockSize
	if b := s.blocks[first]; b != nil {
		return b, nil
	}
	b := &block{}
	if first > s.Journal.Last() || !s.spend(blockSize, 0) {
		return b, nil
	}
	s.blocks[first] = b
	return b, s.each(log.Query{From: first, To: first + blockSize - 1}, func(r *log.Record) (bool, error) {
		h, err := event.ScanHeader(r.Event)
		if err != nil {
			return false, err
		}
		b.ids[r.Position-first], b.correlations[r.Position-first] = hashOf(h.ID), hashOf(h.Correlation)
		if r.Cause != 0 {
			b.caused = append(b.caused, Event{Position: r.Position, Parent: r.Cause})
			return true, nil
		}
		if _, has := h.Attribute(event.AttrCausation); !has || !s.spend(0, 1) {
			return true, nil
		}
		e, err := s.entryOf(r)
		b.loose = append(b.loose, e)
		return true, err
	})
}

// withID returns the last event with an id in the window before a position, and the hash of its correlation
// id; 0: there is none.
func (s *search) withID(id string, before event.Position) (found event.Position, correlation uint64, err error) {
	want := hashOf([]byte(id))
	for end := before; end > 1 && end+window > before; end = end - 1 - (end-1)%blockSize {
		b, err := s.block(end - 1)
		if err != nil {
			return 0, 0, err
		}
		last := (end - 1) % blockSize
		for i, have := range slices.Backward(b.ids[:last+1]) {
			if have == want {
				return end - 1 - last + event.Position(i), b.correlations[i], nil
			}
		}
	}
	return 0, 0, nil
}
