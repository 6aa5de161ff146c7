package routerop

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// MaxRelease limits the work of one operation that unblocks retention. The operation examines at most this many event
// rows, and covers at most this many dead letters and requests.
const MaxRelease = 1000

// Release lets retention delete the events of a subscription, of dead letters or of requests.
type Release struct {
	Generation uint64 // identifies the subscription; 0 if only dead letters and requests are released
	Before     event.Position
	Limit      int
	Pinned     []Pinned
	// Ahead has the matching events beyond the cursor, and Gone lists the pending events that were deleted earlier. In
	// entries from before feature.RecordedLosses, Ahead is nil.
	Ahead *core.Lost
	Gone  []event.Position
}

// Pinned identifies a dead letter or a request that keeps retention from deleting its event. The field id is the dead
// letter's subscription, or 0 for a request.
type Pinned struct {
	ID       uint64
	Position event.Position
}

// EncodeRelease encodes the operation by which a subscription lets retention delete the events before a position.
func EncodeRelease(generation uint64, before event.Position, limit int) []byte {
	return wire.AppendUint(wire.AppendUint(wire.AppendUint(nil, 1, generation), 2, uint64(before)), 3, uint64(limit))
}

// AppendReleased adds the fields ahead and gone to an encoded Release.
func AppendReleased(body []byte, ahead core.Lost, gone []event.Position) []byte {
	var packed []byte
	for _, p := range gone {
		packed = protowire.AppendVarint(packed, uint64(p))
	}
	return wire.AppendBytes(wire.AppendBytes(body, 5, ahead.Append(nil)), 6, packed)
}

// EncodeUnpin encodes the operation that lets retention delete the events of the listed dead letters and requests.
func EncodeUnpin(list []Pinned) []byte {
	var packed []byte
	for _, p := range list {
		packed = protowire.AppendVarint(packed, p.ID)
		packed = protowire.AppendVarint(packed, uint64(p.Position))
	}
	return wire.AppendBytes(nil, 4, packed)
}

// DecodeRelease decodes the operation release.
func DecodeRelease(b []byte) (Release, error) {
	var o Release
	var numbers []uint64
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.Generation)
		case 2:
			f.SetUint64((*uint64)(&o.Before))
		case 3:
			f.SetInt(&o.Limit)
		case 4:
			var packed []byte
			f.SetBytes(&packed)
			if f.Err() == nil {
				f.Fail(wire.EachVarint(packed, func(v uint64) error { numbers = append(numbers, v); return nil }))
			}
		case 5:
			if f.Once() && f.WantBytes() {
				ahead, err := core.ParseLost(f.Bytes)
				o.Ahead = &ahead
				f.Fail(err)
			}
		case 6:
			f.Each(func(p uint64) error {
				o.Gone = append(o.Gone, event.Position(p))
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
		o.Pinned = append(o.Pinned, Pinned{numbers[0], event.Position(numbers[1])})
	}
	return o, f.Err()
}
