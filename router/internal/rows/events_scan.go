package rows

import (
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// NoEnd is larger than any real position. It stands for "no upper bound" or "no more events".
const NoEnd = event.Position(1<<64 - 1)

// EventScan iterates over the pending and finished events of a subscription, oldest first. Use it like a
// store.Iterator. It does not see changes that are made after its creation.
type EventScan struct {
	// These fields hold the current event's position and delivery state. Its list of failures is valid until Close.
	Position event.Position
	Pending

	from, end    event.Position
	rows, blocks *store.Iterator
	block        block
	// The scan merges two sources: rows that hold one event, and blocks, which hold several. These fields have the next
	// position from each source. 0 means not read yet, and NoEnd means that the source has no more events.
	nextRow, nextInBlock event.Position
	err                  error
}

// ScanEvents returns an iterator over a subscription's pending and finished events at the positions [from, end).
func ScanEvents(tx *core.Tx, generation uint64, from, end event.Position) *EventScan {
	return newEventScan(func(lo, hi []byte) *store.Iterator { return tx.Scan(lo, hi, false) }, generation, from, end)
}

// ViewEvents is like ScanEvents, but reads from a read-only view instead of a transaction.
func ViewEvents(v *core.View, generation uint64, from, end event.Position) *EventScan {
	return newEventScan(func(lo, hi []byte) *store.Iterator { return v.Scan(Table, lo, hi, false) }, generation, from, end)
}

func newEventScan(scan func(lo, hi []byte) *store.Iterator, generation uint64, from, end event.Position) *EventScan {
	return &EventScan{
		from: from, end: end,
		rows:   scan(EventKey(KindPending, generation, from), EventKey(KindPending, generation, end)),
		blocks: scan(EventKey(KindBlock, generation, BlockOf(from)), EventKey(KindBlock, generation, end)),
	}
}

// Next moves to the next event. It is false at the end and after an error.
func (s *EventScan) Next() bool {
	if s.nextRow == 0 {
		s.nextRow = s.readRow()
	}
	if s.nextInBlock == 0 {
		s.nextInBlock = s.readBlock()
	}
	s.Position = min(s.nextRow, s.nextInBlock)
	switch {
	case s.err != nil || s.Position >= s.end:
		return false
	case s.Position == s.nextRow:
		s.nextRow = 0
		s.Pending, s.err = ParsePending(s.rows.Value())
	default:
		s.nextInBlock = 0
		s.Pending, _ = s.block.get(s.Position)
		s.block.remove(s.Position)
	}
	return s.err == nil
}

// readRow moves to the next event whose state is stored in a separate row, and returns its position.
func (s *EventScan) readRow() event.Position {
	if s.rows.Next() {
		return PositionOf(s.rows.Key())
	}
	s.err = cmp.Or(s.err, s.rows.Err())
	return NoEnd
}

// readBlock returns the position of the next event that is stored in a block. A block is one row for several
// consecutive positions. s.block holds the events of the current block that the scan has not returned yet.
func (s *EventScan) readBlock() event.Position {
	for s.err == nil {
		switch p := s.block.oldest(); {
		case p >= s.from && p != NoEnd:
			return p
		case p != NoEnd:
			s.block.remove(p)
		case s.blocks.Next():
			s.err = s.block.parse(PositionOf(s.blocks.Key()), s.blocks.Value())
		default:
			s.err = s.blocks.Err()
			return NoEnd
		}
	}
	return NoEnd
}

// Err returns the error that ended the scan early.
func (s *EventScan) Err() error { return s.err }

// Close ends the scan.
func (s *EventScan) Close() {
	s.rows.Close()
	s.blocks.Close()
}

// AnyPending reports whether a subscription has a pending event.
func AnyPending(tx *core.Tx, generation uint64) (bool, error) {
	it := ScanEvents(tx, generation, 0, NoEnd)
	defer it.Close()
	for it.Next() {
		if !it.Done {
			return true, nil
		}
	}
	return false, it.Err()
}

// PendingBetween returns the pending events in [from, before), and the position at which it stopped. It examines at
// most the given number of rows.
func PendingBetween(tx *core.Tx, generation uint64, from, before event.Position, limit int) (list []event.Position, end event.Position, err error) {
	it := ScanEvents(tx, generation, from, before)
	defer it.Close()
	for end = from; limit > 0; limit-- {
		if !it.Next() {
			return list, before, it.Err()
		}
		end = it.Position + 1
		if !it.Done {
			list = append(list, end-1)
		}
	}
	return list, end, nil
}
