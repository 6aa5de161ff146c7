package routerop

import (
	"encoding/binary"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// Advance moves a subscription's cursor, and lists the events that become pending.
type Advance struct {
	Generation uint64
	From, To   event.Position
	Positions  []byte // encoded by packPositions
	Keys       []byte
}

// EncodeAdvance encodes the operation that moves a subscription's cursor. It takes the positions of the new pending
// events in (from, to], in ascending order, and the hashes of their ordering keys. The list of hashes may be empty.
func EncodeAdvance(generation uint64, from, to event.Position, positions []event.Position, keys []uint64) []byte {
	b := make([]byte, 0, 40+3*len(positions)+8*len(keys))
	b = wire.AppendUint(b, 1, generation)
	b = wire.AppendUint(b, 2, uint64(from))
	b = wire.AppendUint(b, 3, uint64(to))
	b = wire.AppendBytes(b, 4, packPositions(from, positions))
	if len(keys) > 0 {
		b = protowire.AppendTag(b, 5, protowire.BytesType)
		b = protowire.AppendVarint(b, uint64(8*len(keys)))
		for _, k := range keys {
			b = binary.BigEndian.AppendUint64(b, k)
		}
	}
	return b
}

// DecodeAdvance decodes the operation advance.
func DecodeAdvance(b []byte) (Advance, error) {
	var o Advance
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.Generation)
		case 2:
			f.SetUint64((*uint64)(&o.From))
		case 3:
			f.SetUint64((*uint64)(&o.To))
		case 4:
			f.SetBytes(&o.Positions)
		case 5:
			f.SetBytes(&o.Keys)
		default:
			f.Unknown()
		}
	}
	if o.From > o.To {
		f.Failf("from %d to %d", o.From, o.To)
	}
	return o, f.Err()
}

// Events returns the events that the operation makes pending, with the hashes of their ordering keys.
func (o *Advance) Events() ([]rows.Matched, error) {
	list, keys := make([]rows.Matched, 0, len(o.Positions)), o.Keys
	err := UnpackPositions(o.Positions, o.From, o.To, func(p event.Position) error {
		e := rows.Matched{Position: p}
		if len(o.Keys) > 0 {
			if len(keys) < 8 {
				return fmt.Errorf("%w: fewer keys than positions", wire.ErrMalformed)
			}
			e.Key, keys = binary.BigEndian.Uint64(keys), keys[8:]
		}
		list = append(list, e)
		return nil
	})
	if err == nil && len(keys) > 0 {
		err = fmt.Errorf("%w: more keys than positions", wire.ErrMalformed)
	}
	return list, err
}

func packPositions(from event.Position, positions []event.Position) []byte {
	packed := make([]byte, 0, 2*len(positions))
	for _, p := range positions {
		packed = protowire.AppendVarint(packed, uint64(p-from))
		from = p
	}
	return packed
}

// UnpackPositions decodes the output of packPositions, and calls f for each position. It fails if a position is outside
// (from, to].
func UnpackPositions(packed []byte, from, to event.Position, f func(event.Position) error) error {
	return wire.EachVarint(packed, func(beyond uint64) error {
		if beyond == 0 || beyond > uint64(to-from) {
			return fmt.Errorf("%w: position %d beyond %d is not up to %d", wire.ErrMalformed, beyond, from, to)
		}
		from += event.Position(beyond)
		return f(from)
	})
}

// Move describes how the operation checkpoint moves the cursor of one subscription.
type Move struct {
	Generation uint64
	From, To   event.Position
}

// EncodeCheckpoint encodes the operation that moves cursors over positions without a matching event. The operation also
// lets retention delete the events that these subscriptions no longer need.
func EncodeCheckpoint(moves []Move) []byte {
	var packed []byte
	for _, m := range moves {
		packed = protowire.AppendVarint(packed, m.Generation)
		packed = protowire.AppendVarint(packed, uint64(m.From))
		packed = protowire.AppendVarint(packed, uint64(m.To))
	}
	return wire.AppendBytes(nil, 1, packed)
}

// DecodeCheckpoint decodes the operation checkpoint.
func DecodeCheckpoint(b []byte) ([]Move, error) {
	var moves []Move
	var numbers []uint64
	f := wire.Walk(b)
	for f.Next() {
		if f.Number != 1 {
			f.Unknown()
			continue
		}
		var packed []byte
		f.SetBytes(&packed)
		f.Fail(wire.EachVarint(packed, func(v uint64) error { numbers = append(numbers, v); return nil }))
	}
	for i := 0; f.Err() == nil && i < len(numbers); i += 3 {
		if len(numbers)-i < 3 || numbers[i+1] > numbers[i+2] {
			f.Failf("a move that is cut off or goes back")
			break
		}
		moves = append(moves, Move{numbers[i], event.Position(numbers[i+1]), event.Position(numbers[i+2])})
	}
	return moves, f.Err()
}
