package router

import (
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// noEnd is larger than any real position. It stands for "no upper bound" or "no more events".
const noEnd = event.Position(1<<64 - 1)

// eventScan iterates over the pending and finished events of a subscription, oldest first. Use it like a
// store.Iterator. It does not see changes that are made after its creation.
type eventScan struct {
	// These fields hold the current event's position and delivery state. Its list of failures is valid until Close.
	position event.Position
	pending

	from, end    event.Position
	rows, blocks *store.Iterator
	block        block
	// The scan merges two sources: rows that hold one event, and blocks, which hold several. These fields have the next
	// position from each source. 0 means not read yet, and noEnd means that the source has no more events.
	nextRow, nextInBlock event.Position
	err                  error
}

// scanEvents returns an iterator over a subscription's pending and finished events at the positions [from, end).
func scanEvents(tx *core.Tx, generation uint64, from, end event.Position) *eventScan {
	return newEventScan(func(lo, hi []byte) *store.Iterator { return tx.Scan(lo, hi, false) }, generation, from, end)
}

// viewEvents is like scanEvents, but reads from a read-only view instead of a transaction.
func viewEvents(v *core.View, generation uint64, from, end event.Position) *eventScan {
	return newEventScan(func(lo, hi []byte) *store.Iterator { return v.Scan(machineName, lo, hi, false) }, generation, from, end)
}

func newEventScan(scan func(lo, hi []byte) *store.Iterator, generation uint64, from, end event.Position) *eventScan {
	return &eventScan{
		from: from, end: end,
		rows:   scan(eventKey(kindPending, generation, from), eventKey(kindPending, generation, end)),
		blocks: scan(eventKey(kindBlock, generation, blockOf(from)), eventKey(kindBlock, generation, end)),
	}
}

// Next moves to the next event. It is false at the end and after an error.
func (s *eventScan) Next() bool {
	if s.nextRow == 0 {
		s.nextRow = s.readRow()
	}
	if s.nextInBlock == 0 {
		s.nextInBlock = s.readBlock()
	}
	s.position = min(s.nextRow, s.nextInBlock)
	switch {
	case s.err != nil || s.position >= s.end:
		return false
	case s.position == s.nextRow:
		s.nextRow = 0
		s.pending, s.err = parsePending(s.rows.Value())
	default:
		s.nextInBlock = 0
		s.pending, _ = s.block.get(s.position)
		s.block.remove(s.position)
	}
	return s.err == nil
}

// readRow moves to the next event whose state is stored in a separate row, and returns its position.
func (s *eventScan) readRow() event.Position {
	if s.rows.Next() {
		return positionOf(s.rows.Key())
	}
	s.err = cmp.Or(s.err, s.rows.Err())
	return noEnd
}

// readBlock returns the position of the next event that is stored in a block. A block is one row for several
// consecutive positions. s.block holds the events of the current block that the scan has not returned yet.
func (s *eventScan) readBlock() event.Position {
	for s.err == nil {
		switch p := s.block.oldest(); {
		case p >= s.from && p != noEnd:
			return p
		case p != noEnd:
			s.block.remove(p)
		case s.blocks.Next():
			s.err = s.block.parse(positionOf(s.blocks.Key()), s.blocks.Value())
		default:
			s.err = s.blocks.Err()
			return noEnd
		}
	}
	return noEnd
}

// Err returns the error that ended the scan early.
func (s *eventScan) Err() error { return s.err }

// Close ends the scan.
func (s *eventScan) Close() {
	s.rows.Close()
	s.blocks.Close()
}
