package routerop

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// This file, advance.go and release.go have operations that only the leader proposes. Most name a subscription by its generation, a number that
// changes at each seek. An operation has no effect on a subscription if that number is outdated, or if the cursor
// differs from the field `from`. The table lists each operation's number, name and protobuf fields:
//
//	26 advance     1 generation, 2 from, 3 to,
//	               4 packed: how far each new pending event is beyond the one before it,
//	                 the first beyond from,
//	               5 the hash of each event's ordering key, 8 bytes big-endian, 0 for none;
//	                 absent if the subscription has no ordering key
//	27 fail        1 generation, 2 packed as above, the first beyond 0, 3 reason,
//	               4 how: FailLost or FailSuspect
//	28 checkpoint  1 packed: generation, from, to, generation, …
//	29 sweep       1 generation or id, 2 at most how many rows
//	30 release     1 generation, 2 the position before which events are released, 3 at most how many rows,
//	               4 packed: id, position, id, position, …: dead letters that unpin
//	                 their events; id 0: requests
//	31 answer      1 position of a request, 2 id of the subscription that gave it up, 3 the
//	                 error response
//	32 forget      1 id, 2 position: deletes the oldest dead letters up to it whose events
//	                 retention has deleted

// MaxSweep is how many obsolete rows one sweep operation deletes.
const MaxSweep = 1000

// MaxForget is how many dead letters one forget operation deletes.
const MaxForget = 1000

// These constants say why an attempt ended without a result from the member.
const (
	// FailLost means that the lease expired or the member disconnected. After the first attempt the event is retried
	// at once, because members often come and go. Later retries wait for the backoff.
	FailLost = 1
	// FailSuspect means that a member may have had the event when the leader changed. The event is retried at once.
	FailSuspect = 2
)

// Fail counts a failed attempt for deliveries whose members reported no result.
type Fail struct {
	Generation uint64
	Positions  []byte // encoded by packPositions
	Reason     []byte
	How        int
}

// Sweep deletes rows that a seek or a deleted subscription has left behind.
type Sweep struct {
	Number uint64
	Limit  int
}

// Answer carries the leader's own response to a request.
type Answer struct {
	Request event.Position
	ID      uint64
	Event   []byte
}

// Forget deletes the oldest dead letters whose events are gone.
type Forget struct {
	ID      uint64
	Through event.Position
}

// EncodeFail encodes the operation that counts a failed attempt for each position. The positions must be ascending.
func EncodeFail(generation uint64, positions []event.Position, reason string, how int) []byte {
	b := wire.AppendUint(nil, 1, generation)
	b = wire.AppendBytes(b, 2, packPositions(0, positions))
	b = wire.AppendBytes(b, 3, []byte(rows.CutReason([]byte(reason))))
	return wire.AppendUint(b, 4, uint64(how))
}

// EncodeSweep encodes the operation sweep.
func EncodeSweep(number uint64, limit int) []byte {
	return wire.AppendUint(wire.AppendUint(nil, 1, number), 2, uint64(limit))
}

// EncodeAnswer encodes the operation by which the leader itself answers a request, for example a request that became a
// dead letter.
func EncodeAnswer(request event.Position, id uint64, encoded []byte) []byte {
	return wire.AppendBytes(wire.AppendUint(wire.AppendUint(nil, 1, uint64(request)), 2, id), 3, encoded)
}

// EncodeForget encodes the operation that deletes a subscription's dead letters up to a position.
func EncodeForget(id uint64, through event.Position) []byte {
	return wire.AppendUint(wire.AppendUint(nil, 1, id), 2, uint64(through))
}

// DecodeFail decodes the operation fail.
func DecodeFail(b []byte) (Fail, error) {
	var o Fail
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.Generation)
		case 2:
			f.SetBytes(&o.Positions)
		case 3:
			f.SetBytes(&o.Reason)
		case 4:
			f.SetInt(&o.How)
		default:
			f.Unknown()
		}
	}
	if o.How != FailLost && o.How != FailSuspect {
		f.Failf("failed how, %d", o.How)
	}
	return o, f.Err()
}

// DecodeSweep decodes the operation sweep.
func DecodeSweep(b []byte) (Sweep, error) {
	var o Sweep
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.Number)
		case 2:
			f.SetInt(&o.Limit)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodeAnswer decodes the operation answer.
func DecodeAnswer(b []byte) (Answer, error) {
	var o Answer
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&o.Request))
		case 2:
			f.SetUint64(&o.ID)
		case 3:
			f.SetBytes(&o.Event)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodeForget decodes the operation forget.
func DecodeForget(b []byte) (Forget, error) {
	var o Forget
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.ID)
		case 2:
			f.SetUint64((*uint64)(&o.Through))
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
