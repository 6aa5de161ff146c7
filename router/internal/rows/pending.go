package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// The row with an event's delivery state begins with one of these bytes.
const (
	statePending = 1
	stateDone    = 2
)

// Pending is the delivery state of a matching event at or below a subscription's cursor. It is kept until the event
// becomes a dead letter, or is finished and far behind the cursor. If the event has a row of its own, the stored layout
// is:
//
//	done     stateDone | uvarint position of the commit that settled it
//	pending  statePending | BE8 key | uvarint due | uvarint timer | failures
type Pending struct {
	Done bool
	// This was the journal's last position when the event was finished, for example by an acknowledgement.
	Settled event.Position
	// Key is the hash of the event's ordering key, or 0 if it has none.
	Key uint64
	// Due is when the retry timer fires, in nanoseconds since 1970. It is 0 if the event is ready now.
	Due   int64
	Timer uint64
	// Failures are the attempts so far, all of which failed.
	Failures Failures
}

// Append appends the stored form to dst.
func (p *Pending) Append(dst []byte) []byte {
	if p.Done {
		return binary.AppendUvarint(append(dst, stateDone), uint64(p.Settled))
	}
	dst = binary.BigEndian.AppendUint64(append(dst, statePending), p.Key)
	dst = binary.AppendUvarint(dst, uint64(p.Due))
	dst = binary.AppendUvarint(dst, p.Timer)
	return p.Failures.Append(dst)
}

// ParsePending decodes a row. The failures in the result share memory with the row.
func ParsePending(row []byte) (Pending, error) {
	r := wire.ReadRow(row)
	var p Pending
	switch r.Byte() {
	case stateDone:
		p.Done, p.Settled = true, event.Position(r.Uvarint())
	case statePending:
		p.Key, p.Due, p.Timer = r.BE8(), int64(r.Uvarint()), r.Uvarint()
		p.Failures = readFailures(&r)
	default:
		r.Fail()
	}
	return p, r.Done(ErrCorrupt, "event of a generation")
}

// ParseTaken decodes a router.Taken, which shows the layout.
func ParseTaken(t []byte) (generation uint64, position event.Position, f Failures, err error) {
	r := wire.ReadRow(t)
	generation, position = r.BE8(), event.Position(r.BE8())
	f = readFailures(&r)
	return generation, position, f, r.Done(ErrCorrupt, "delivery that was taken over")
}
