package story

import (
	"hash/maphash"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// blockSize is how many positions are read at a time where no index helps.
const blockSize = 256

var seed = maphash.MakeSeed()

// block has what links the events of blockSize positions without a correlation id.
type block struct {
	// ids are the hashes of the ids of all events that have no correlation id; 0: another event.
	ids [blockSize]uint64
	// caused are the events with edricause. loose are the events with only a causationid.
	caused []Event
	loose  []*entry
	taken  bool // by the search for consequences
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
		if r.Cause != 0 {
			b.caused = append(b.caused, Event{Position: r.Position, Parent: r.Cause})
		}
		h, err := event.ScanHeader(r.Event)
		if err != nil || len(h.Correlation) > 0 {
			return true, err
		}
		b.ids[r.Position-first] = maphash.Bytes(seed, h.ID) | 1
		if _, has := h.Attribute(event.AttrCausation); !has || r.Cause != 0 {
			return true, nil
		}
		e, err := s.entryOf(r)
		b.loose = append(b.loose, e)
		return true, err
	})
}

// withID returns the last event with an id and no correlation id, in the window before a position; 0: none.
func (s *search) withID(id string, before event.Position) (event.Position, error) {
	want := maphash.String(seed, id) | 1
	for p := before - 1; p > 0 && p+window >= before; p -= p%blockSize + 1 {
		b, err := s.block(p)
		if err != nil {
			return 0, err
		}
		first := p - p%blockSize
		for i, have := range slices.Backward(b.ids[:p-first+1]) {
			if have == want { // 63 bits with a random seed: no two ids of a window are alike
				return first + event.Position(i), nil
			}
		}
		if first == 0 {
			break
		}
	}
	return 0, nil
}
