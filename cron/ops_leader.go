package cron

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/internal/format/wire"
)

// maxAdvanced is how many schedules advance in one operation, and maxFires how many
// fires they have together: each may append an event of 64 KiB. Fires that change several
// keys count as so many.
const (
	maxAdvanced = 200
	maxFires    = 200
)

// advance moves a schedule, or one of its backfills, past some of its times. The leader
// has worked out these times.
type advance struct {
	incarnation uint64
	// revision and from must be those of the row, or the advance has no effect: from is
	// the schedule's next time, or how far the backfill is.
	revision uint64
	from     int64
	batch    uint64 // of a backfill; 0: the schedule itself
	missed   missed
	fires    []int64 // nominal times, after those missed
	through  int64   // the last time that is dealt with
	// next is the schedule's time after through, and due when it fires for that. ended:
	// there is none, or the backfill is at its end.
	next, due int64
	ended     bool
}

// missed are times that are not made up for.
type missed struct {
	from, to int64
	count    uint64
	more     bool // it are more than were counted
}

// encodeAdvances makes the body of the operation: field 1, repeated, an advance each.
func encodeAdvances(list []advance) []byte {
	var b []byte
	for i := range list {
		b = wire.AppendMessage(b, 1, list[i].encode())
	}
	return b
}

func (a *advance) encode() []byte {
	b := wire.AppendUint(nil, 1, a.incarnation)
	b = wire.AppendUint(b, 2, a.revision)
	b = wire.AppendUint(b, 3, uint64(a.from))
	b = wire.AppendUint(b, 4, a.batch)
	b = wire.AppendUint(b, 5, uint64(a.missed.from))
	b = wire.AppendUint(b, 6, uint64(a.missed.to))
	b = wire.AppendUint(b, 7, a.missed.count)
	b = wire.AppendUint(b, 8, flag(a.missed.more))
	var packed []byte
	for _, t := range a.fires {
		packed = protowire.AppendVarint(packed, uint64(t))
	}
	b = wire.AppendBytes(b, 9, packed)
	b = wire.AppendUint(b, 10, uint64(a.through))
	b = wire.AppendUint(b, 11, uint64(a.next))
	b = wire.AppendUint(b, 12, uint64(a.due))
	return wire.AppendUint(b, 13, flag(a.ended))
}

func flag(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}

func decodeAdvances(b []byte) ([]advance, error) {
	var list []advance
	f := wire.Walk(b)
	for f.Next() {
		var body []byte
		if f.Number != 1 || f.Varint || len(list) == maxAdvanced {
			return nil, fmt.Errorf("%w: advances", wire.ErrMalformed)
		}
		body = f.Bytes
		a, err := decodeAdvance(body)
		if err != nil {
			return nil, err
		}
		list = append(list, a)
	}
	return list, f.Err()
}

func decodeAdvance(b []byte) (a advance, err error) {
	var packed []byte
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&a.incarnation)
		case 2:
			f.SetUint64(&a.revision)
		case 3:
			f.SetInt64(&a.from)
		case 4:
			f.SetUint64(&a.batch)
		case 5:
			f.SetInt64(&a.missed.from)
		case 6:
			f.SetInt64(&a.missed.to)
		case 7:
			f.SetUint64(&a.missed.count)
		case 8:
			f.SetBool(&a.missed.more)
		case 9:
			f.SetBytes(&packed)
		case 10:
			f.SetInt64(&a.through)
		case 11:
			f.SetInt64(&a.next)
		case 12:
			f.SetInt64(&a.due)
		case 13:
			f.SetBool(&a.ended)
		default:
			f.Unknown()
		}
	}
	if f.Err() != nil {
		return a, f.Err()
	}
	err = wire.EachVarint(packed, func(v uint64) error {
		if len(a.fires) == maxFires {
			return fmt.Errorf("%w: more than %d fires", wire.ErrMalformed, maxFires)
		}
		a.fires = append(a.fires, int64(v))
		return nil
	})
	return a, err
}
