package router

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

// pending is the delivery state of a matching event at or below a subscription's cursor. It is kept until the event
// becomes a dead letter, or is finished and far behind the cursor. If the event has a row of its own, the stored layout
// is:
//
//	done     stateDone | uvarint position of the commit that settled it
//	pending  statePending | BE8 key | uvarint due | uvarint timer | failures
type pending struct {
	done bool
	// This was the journal's last position when the event was finished, for example by an acknowledgement.
	settled event.Position
	// key is the hash of the event's ordering key, or 0 if it has none.
	key uint64
	// due is when the retry timer fires, in nanoseconds since 1970. It is 0 if the event is ready now.
	due   int64
	timer uint64
	// failures are the attempts so far, all of which failed.
	failures failures
}

func (p *pending) append(dst []byte) []byte {
	if p.done {
		return binary.AppendUvarint(append(dst, stateDone), uint64(p.settled))
	}
	dst = binary.BigEndian.AppendUint64(append(dst, statePending), p.key)
	dst = binary.AppendUvarint(dst, uint64(p.due))
	dst = binary.AppendUvarint(dst, p.timer)
	return p.failures.append(dst)
}

// parsePending decodes a row. The failures in the result share memory with the row.
func parsePending(row []byte) (pending, error) {
	r := wire.ReadRow(row)
	var p pending
	switch r.Byte() {
	case stateDone:
		p.done, p.settled = true, event.Position(r.Uvarint())
	case statePending:
		p.key, p.due, p.timer = r.BE8(), int64(r.Uvarint()), r.Uvarint()
		p.failures = readFailures(&r)
	default:
		r.Fail()
	}
	return p, r.Done(errRow, "event of a generation")
}
