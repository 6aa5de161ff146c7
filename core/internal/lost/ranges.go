package lost

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxRanges limits the length of Ranges. It decides the contents of rows, so it must never change.
const maxRanges = 100

// Range is the positions from From to To, inclusive.
type Range struct{ From, To event.Position }

// Ranges is a set of lost positions. Its ranges ascend, and do not touch each other.
//
// Beyond maxRanges, the oldest two ranges are joined. So the set never forgets a position and its newest positions are
// exact, but its first range may gain positions that nobody has added.
type Ranges []Range

// Add adds the positions [from, to], which may be none.
func (s *Ranges) Add(from, to event.Position) {
	if from > to {
		return
	}
	list := *s
	first, _ := slices.BinarySearchFunc(list, from, func(r Range, p event.Position) int { return cmp.Compare(r.To+1, p) })
	end := first
	for ; end < len(list) && list[end].From <= to+1; end++ {
		from, to = min(from, list[end].From), max(to, list[end].To)
	}
	list = slices.Replace(list, first, end, Range{from, to})
	if len(list) > maxRanges {
		list[1].From = list[0].From
		list = list[1:]
	}
	*s = list
}

// AddAll adds the positions of another set.
func (s *Ranges) AddAll(other Ranges) {
	for _, r := range other {
		s.Add(r.From, r.To)
	}
}

// Within returns a new set with the positions that lie in [from, to].
func (s Ranges) Within(from, to event.Position) (part Ranges) {
	for _, r := range s {
		part.Add(max(r.From, from), min(r.To, to))
	}
	return part
}

// Size returns the number of positions.
func (s Ranges) Size() (n uint64) {
	for _, r := range s {
		n += uint64(r.To-r.From) + 1
	}
	return n
}

// Newest returns the highest positions, up to the given number of them, in descending order.
func (s Ranges) Newest(most int) (list []event.Position) {
	for _, r := range slices.Backward(s) {
		for end := r.To + 1; end > r.From && len(list) < most; end-- {
			list = append(list, end-1)
		}
	}
	return list
}

// Append encodes the set. The stored layout is:
//
//	uvarint count | for each range: uvarint distance from the end of the previous range, uvarint To - From
func (s Ranges) Append(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(s)))
	var previous event.Position
	for _, r := range s {
		dst = binary.AppendUvarint(dst, uint64(r.From-previous))
		dst = binary.AppendUvarint(dst, uint64(r.To-r.From))
		previous = r.To
	}
	return dst
}

// ReadRanges is the inverse of Ranges.Append.
func ReadRanges(r *wire.Row) (s Ranges) {
	count := r.Uvarint()
	if count > maxRanges {
		r.Fail()
		return nil
	}
	var previous event.Position
	for range count {
		from := previous + event.Position(r.Uvarint())
		previous = from + event.Position(r.Uvarint())
		s = append(s, Range{from, previous})
	}
	return s
}

// Lost says which events a reader has lost.
type Lost struct {
	// Events counts the lost events. If More is true, the count may be too low.
	Events uint64
	More   bool
	// Positions covers all lost events.
	Positions Ranges
}

// Within returns the part of the loss that lies in [from, to]. If that cuts an inexact range, the count may be too
// high.
func (l Lost) Within(from, to event.Position) Lost {
	l.Positions = l.Positions.Within(from, to)
	l.Events = min(l.Events, l.Positions.Size())
	return l
}

// Add adds other lost events. After a seek, a subscription can lose the same events again.
func (l *Lost) Add(other Lost) {
	l.Positions.AddAll(other.Positions)
	l.Events = min(l.Events+other.Events, l.Positions.Size())
	l.More = l.More || other.More
}

// Append encodes the loss. The stored layout is:
//
//	uvarint events | more | ranges
func (l Lost) Append(dst []byte) []byte {
	dst = append(binary.AppendUvarint(dst, l.Events), byteOf(l.More))
	return l.Positions.Append(dst)
}

// Parse is the inverse of Lost.Append.
func Parse(b []byte) (Lost, error) {
	r := wire.ReadRow(b)
	l := readLost(&r)
	return l, r.Done(wire.ErrMalformed, "lost events")
}

func readLost(r *wire.Row) Lost {
	return Lost{Events: r.Uvarint(), More: r.Byte() != 0, Positions: ReadRanges(r)}
}

func byteOf(flag bool) byte {
	if flag {
		return 1
	}
	return 0
}
