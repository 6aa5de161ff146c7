package router

import (
	"encoding/binary"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// This file has the operations that only the leader proposes. Most name a subscription by its generation, a number that
// changes at each seek. An operation has no effect on a subscription if that number is outdated, or if the cursor
// differs from the field `from`. The table lists each operation's number, name and protobuf fields:
//
//	26 advance     1 generation, 2 from, 3 to,
//	               4 packed: how far each new pending event is beyond the one before it,
//	                 the first beyond from,
//	               5 the hash of each event's ordering key, 8 bytes big-endian, 0 for none;
//	                 absent if the subscription has no ordering key
//	27 fail        1 generation, 2 packed as above, the first beyond 0, 3 reason,
//	               4 how: failLost or failSuspect
//	28 checkpoint  1 packed: generation, from, to, generation, …
//	29 sweep       1 generation or id, 2 at most how many rows
//	30 release     1 generation, 2 the position before which events are released, 3 at most how many rows,
//	               4 packed: id, position, id, position, …: dead letters that unpin
//	                 their events; id 0: requests
//	31 answer      1 position of a request, 2 id of the subscription that gave it up, 3 the
//	                 error response
//	32 forget      1 id, 2 position: deletes the oldest dead letters up to it whose events
//	                 retention has deleted; from feature level 2 on

// These constants say why an attempt ended without a result from the member.
const (
	// failLost means that the lease expired or the member disconnected. After the first attempt the event is retried
	// at once, because members often come and go. Later retries wait for the backoff.
	failLost = 1
	// failSuspect means that a member may have had the event when the leader changed. The event is retried at once.
	failSuspect = 2
)

type advanceOp struct {
	generation uint64
	from, to   event.Position
	positions  []byte // encoded by packPositions
	keys       []byte
}

type failOp struct {
	generation uint64
	positions  []byte // encoded by packPositions
	reason     []byte
	how        int
}

type sweepOp struct {
	number uint64
	limit  int
}

type releaseOp struct {
	generation uint64 // identifies the subscription; 0 if only dead letters and requests are released
	before     event.Position
	limit      int
	pinned     []pinned
	// From feature.RecordedLosses on, ahead has the matching events beyond the cursor, and gone lists the pending events
	// that were deleted earlier. Below that level, ahead is nil.
	ahead *core.Lost
	gone  []event.Position
}

type answerOp struct {
	request event.Position
	id      uint64
	event   []byte
}

type forgetOp struct {
	id      uint64
	through event.Position
}

// pinned identifies a dead letter or a request that keeps retention from deleting its event. The field id is the dead
// letter's subscription, or 0 for a request.
type pinned struct {
	id       uint64
	position event.Position
}

// move describes how the operation checkpoint moves the cursor of one subscription.
type move struct {
	generation uint64
	from, to   event.Position
}

// encodeAdvance encodes the operation that moves a subscription's cursor. It takes the positions of the new pending
// events in (from, to], in ascending order, and the hashes of their ordering keys. The list of hashes may be empty.
func encodeAdvance(generation uint64, from, to event.Position, positions []event.Position, keys []uint64) []byte {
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

// encodeFail encodes the operation that counts a failed attempt for each position. The positions must be ascending.
func encodeFail(generation uint64, positions []event.Position, reason string, how int) []byte {
	b := wire.AppendUint(nil, 1, generation)
	b = wire.AppendBytes(b, 2, packPositions(0, positions))
	b = wire.AppendBytes(b, 3, []byte(cutReason([]byte(reason))))
	return wire.AppendUint(b, 4, uint64(how))
}

// encodeCheckpoint encodes the operation that moves cursors over positions without a matching event. The operation also
// lets retention delete the events that these subscriptions no longer need.
func encodeCheckpoint(moves []move) []byte {
	var packed []byte
	for _, m := range moves {
		packed = protowire.AppendVarint(packed, m.generation)
		packed = protowire.AppendVarint(packed, uint64(m.from))
		packed = protowire.AppendVarint(packed, uint64(m.to))
	}
	return wire.AppendBytes(nil, 1, packed)
}

func encodeSweep(number uint64, limit int) []byte {
	return wire.AppendUint(wire.AppendUint(nil, 1, number), 2, uint64(limit))
}

// encodeRelease encodes the operation by which a subscription lets retention delete the events before a position.
func encodeRelease(generation uint64, before event.Position, limit int) []byte {
	return wire.AppendUint(wire.AppendUint(wire.AppendUint(nil, 1, generation), 2, uint64(before)), 3, uint64(limit))
}

// appendReleased adds the fields ahead and gone to an encoded releaseOp.
func appendReleased(body []byte, ahead core.Lost, gone []event.Position) []byte {
	var packed []byte
	for _, p := range gone {
		packed = protowire.AppendVarint(packed, uint64(p))
	}
	return wire.AppendBytes(wire.AppendBytes(body, 5, ahead.Append(nil)), 6, packed)
}

// encodeUnpin encodes the operation that lets retention delete the events of the listed dead letters and requests.
func encodeUnpin(list []pinned) []byte {
	var packed []byte
	for _, p := range list {
		packed = protowire.AppendVarint(packed, p.id)
		packed = protowire.AppendVarint(packed, uint64(p.position))
	}
	return wire.AppendBytes(nil, 4, packed)
}

// encodeAnswer encodes the operation by which the leader itself answers a request, for example a request that became a
// dead letter.
func encodeAnswer(request event.Position, id uint64, encoded []byte) []byte {
	return wire.AppendBytes(wire.AppendUint(wire.AppendUint(nil, 1, uint64(request)), 2, id), 3, encoded)
}

// encodeForget encodes the operation that deletes a subscription's dead letters up to a position.
func encodeForget(id uint64, through event.Position) []byte {
	return wire.AppendUint(wire.AppendUint(nil, 1, id), 2, uint64(through))
}

func packPositions(from event.Position, positions []event.Position) []byte {
	packed := make([]byte, 0, 2*len(positions))
	for _, p := range positions {
		packed = protowire.AppendVarint(packed, uint64(p-from))
		from = p
	}
	return packed
}

// unpackPositions decodes the output of packPositions, and calls f for each position. It fails if a position is outside
// (from, to].
func unpackPositions(packed []byte, from, to event.Position, f func(event.Position) error) error {
	return wire.EachVarint(packed, func(beyond uint64) error {
		if beyond == 0 || beyond > uint64(to-from) {
			return fmt.Errorf("%w: position %d beyond %d is not up to %d", wire.ErrMalformed, beyond, from, to)
		}
		from += event.Position(beyond)
		return f(from)
	})
}

func decodeAdvance(b []byte) (advanceOp, error) {
	var o advanceOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.generation)
		case 2:
			f.SetUint64((*uint64)(&o.from))
		case 3:
			f.SetUint64((*uint64)(&o.to))
		case 4:
			f.SetBytes(&o.positions)
		case 5:
			f.SetBytes(&o.keys)
		default:
			f.Unknown()
		}
	}
	if o.from > o.to {
		f.Failf("from %d to %d", o.from, o.to)
	}
	return o, f.Err()
}

func decodeFail(b []byte) (failOp, error) {
	var o failOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.generation)
		case 2:
			f.SetBytes(&o.positions)
		case 3:
			f.SetBytes(&o.reason)
		case 4:
			f.SetInt(&o.how)
		default:
			f.Unknown()
		}
	}
	if o.how != failLost && o.how != failSuspect {
		f.Failf("failed how, %d", o.how)
	}
	return o, f.Err()
}

func decodeSweep(b []byte) (sweepOp, error) {
	var o sweepOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.number)
		case 2:
			f.SetInt(&o.limit)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeRelease(b []byte) (releaseOp, error) {
	var o releaseOp
	var numbers []uint64
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.generation)
		case 2:
			f.SetUint64((*uint64)(&o.before))
		case 3:
			f.SetInt(&o.limit)
		case 4:
			var packed []byte
			f.SetBytes(&packed)
			if f.Err() == nil {
				f.Fail(wire.EachVarint(packed, func(v uint64) error { numbers = append(numbers, v); return nil }))
			}
		case 5:
			if f.Once() && f.WantBytes() {
				ahead, err := core.ParseLost(f.Bytes)
				o.ahead = &ahead
				f.Fail(err)
			}
		case 6:
			f.Each(func(p uint64) error {
				o.gone = append(o.gone, event.Position(p))
				return nil
			})
		default:
			f.Unknown()
		}
	}
	if len(numbers)%2 != 0 {
		f.Failf("an id without a position")
	}
	for ; f.Err() == nil && len(numbers) > 0; numbers = numbers[2:] {
		o.pinned = append(o.pinned, pinned{numbers[0], event.Position(numbers[1])})
	}
	return o, f.Err()
}

func decodeAnswer(b []byte) (answerOp, error) {
	var o answerOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&o.request))
		case 2:
			f.SetUint64(&o.id)
		case 3:
			f.SetBytes(&o.event)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeForget(b []byte) (forgetOp, error) {
	var o forgetOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.id)
		case 2:
			f.SetUint64((*uint64)(&o.through))
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeCheckpoint(b []byte) ([]move, error) {
	var moves []move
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
		moves = append(moves, move{numbers[i], event.Position(numbers[i+1]), event.Position(numbers[i+2])})
	}
	return moves, f.Err()
}
