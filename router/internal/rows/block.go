package rows

import (
	"encoding/binary"
	"fmt"
	"math/bits"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

const (
	// BlockPositions is how many consecutive positions have their delivery state in one shared row, called a block.
	BlockPositions = 32
	blockHeader    = 8
	maxBlockBytes  = blockHeader + 8*BlockPositions
)

// block is one row with a subscription's delivery state for BlockPositions consecutive positions. In each bitmap, bit i
// stands for position first+i. The stored layout is:
//
//	BE4 bits of the events that it has | BE4 bits of the done events | BE8 value of each event, ascending
//
// The value of a pending event is the hash of its ordering key. The value of a finished event is the position of the
// commit that finished it. A block without events has no row.
type block struct {
	first     event.Position // a multiple of BlockPositions
	has, done uint32
	// The values stay in their stored encoding, because most operations change only one of them.
	values [8 * BlockPositions]byte
}

// BlockOf returns the first position of the block that covers p.
func BlockOf(p event.Position) event.Position { return p - p%BlockPositions }

func bitOf(p event.Position) uint32 { return 1 << (p % BlockPositions) }

// This method returns the tail of b.values, starting at the value for position p. The tail includes the unused space.
func (b *block) from(p event.Position) []byte {
	return b.values[8*bits.OnesCount32(b.has&(bitOf(p)-1)):]
}

// get returns the delivery state of the event at p. It returns false if the block does not have the event.
func (b *block) get(p event.Position) (Pending, bool) {
	value := binary.BigEndian.Uint64(b.from(p))
	switch {
	case b.has&bitOf(p) == 0:
		return Pending{}, false
	case b.done&bitOf(p) != 0:
		return Pending{Done: true, Settled: event.Position(value)}, true
	}
	return Pending{Key: value}, true
}

// oldest returns the position of the block's first event, NoEnd if it has none.
func (b *block) oldest() event.Position {
	if b.has == 0 {
		return NoEnd
	}
	return b.first + event.Position(bits.TrailingZeros32(b.has))
}

// set stores the delivery state of the event at p. The caller ensures that e.fitsBlock() is true.
func (b *block) set(p event.Position, e *Pending) {
	values := b.from(p)
	if b.has&bitOf(p) == 0 {
		copy(values[8:], values)
	}
	b.has |= bitOf(p)
	if e.Done {
		b.done |= bitOf(p)
		binary.BigEndian.PutUint64(values, uint64(e.Settled))
	} else {
		b.done &^= bitOf(p)
		binary.BigEndian.PutUint64(values, e.Key)
	}
}

// remove deletes an event from the block, and reports whether the block had it.
func (b *block) remove(p event.Position) bool {
	if b.has&bitOf(p) == 0 {
		return false
	}
	values := b.from(p)
	copy(values, values[8:])
	b.has &^= bitOf(p)
	b.done &^= bitOf(p)
	return true
}

// fitsBlock reports whether the event's state can be stored in a block, the compact row that neighbouring events share.
// A block cannot store failures or a retry time.
func (p *Pending) fitsBlock() bool { return p.Done || p.Failures.Count == 0 && p.Due == 0 }

func (b *block) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(dst, b.has), b.done)
	return append(dst, b.values[:8*bits.OnesCount32(b.has)]...)
}

// parse decodes a block from its row, given the block's lowest position. A nil row is an empty block.
func (b *block) parse(first event.Position, row []byte) error {
	b.first, b.has, b.done = first, 0, 0
	if row == nil {
		return nil
	}
	if len(row) >= blockHeader {
		b.has, b.done = binary.BigEndian.Uint32(row), binary.BigEndian.Uint32(row[4:])
	}
	if b.has == 0 || b.done&^b.has != 0 || len(row) != blockHeader+8*bits.OnesCount32(b.has) {
		return fmt.Errorf("%w: block of %d bytes at position %d", ErrCorrupt, len(row), first)
	}
	copy(b.values[:], row[blockHeader:])
	return nil
}

// load reads the block that covers p.
func (b *block) load(tx *core.Tx, generation uint64, p event.Position) error {
	if tx.Feature() < feature.EventBlocks {
		return b.parse(BlockOf(p), nil)
	}
	row, err := tx.Get(EventKey(KindBlock, generation, BlockOf(p)))
	if err != nil {
		return err
	}
	return b.parse(BlockOf(p), row)
}

// store writes the block's row, or deletes the row if the block is empty.
func (b *block) store(tx *core.Tx, generation uint64) {
	key := EventKey(KindBlock, generation, b.first)
	if b.has == 0 {
		tx.Delete(key)
	} else {
		tx.Put(key, b.append(make([]byte, 0, maxBlockBytes)))
	}
}
