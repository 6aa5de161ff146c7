package log

import (
	"encoding/base64"
	"encoding/binary"
	"math"
	"strconv"

	"github.com/edri-io/edri/event"
)

// Cursor is where a read ended, so that another may go on there.
type Cursor struct {
	Epoch event.Epoch
	// Position was looked at last: Reader.Position.
	Position event.Position
	Reverse  bool
	// Filter is the Query.Hash of the read.
	Filter [8]byte
	// Began is the time from which the read's relative times count, in nanoseconds since 1970; 0: it has none.
	Began int64
}

const (
	cursorVersion = 1
	cursorBytes   = 1 + 1 + 16 + 8 + 8 + crcBytes

	timedCursorVersion = 2
	timedCursorBytes   = cursorBytes + 8
)

// EncodeCursor returns the cursor as opaque text: base64url without padding of
//
//	0    1  version, 1
//	1    1  direction: 0 forward, 1 reverse
//	2   16  epoch
//	18   8  position, big endian
//	26   8  filter
//	34   4  crc32c over the bytes before, big endian
//
// A cursor with Began has version 2, and this time in 8 bytes before the checksum.
func EncodeCursor(c Cursor) string {
	b := make([]byte, 0, cursorBytes)
	b = append(b, cursorVersion, 0)
	if c.Reverse {
		b[1] = 1
	}
	b = append(b, c.Epoch[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(c.Position))
	b = append(b, c.Filter[:]...)
	if c.Began != 0 {
		b[0] = timedCursorVersion
		b = binary.BigEndian.AppendUint64(b, uint64(c.Began))
	}
	b = binary.BigEndian.AppendUint32(b, checksum(b))
	return base64.RawURLEncoding.EncodeToString(b)
}

// ParseCursor reads the text of EncodeCursor, and ignores line breaks in it. Any other text
// fails with the code invalid, and a cursor of another epoch fails with epoch_changed.
func ParseCursor(s string, epoch event.Epoch) (Cursor, error) {
	b, err := base64.RawURLEncoding.Strict().DecodeString(s)
	plain := len(b) == cursorBytes && b[0] == cursorVersion
	timed := len(b) == timedCursorBytes && b[0] == timedCursorVersion
	if err != nil || !plain && !timed || b[1] > 1 || checksum(b[:len(b)-crcBytes]) != binary.BigEndian.Uint32(b[len(b)-crcBytes:]) {
		return Cursor{}, event.Errorf(event.CodeInvalid, "cursor %s: is none that a server gave out", shorten(s))
	}
	c := Cursor{
		Epoch: event.Epoch(b[2:18]), Position: event.Position(binary.BigEndian.Uint64(b[18:])),
		Reverse: b[1] == 1, Filter: [8]byte(b[26:34]),
	}
	if timed {
		c.Began = int64(binary.BigEndian.Uint64(b[34:]))
	}
	if c.Epoch != epoch {
		return Cursor{}, event.Errorf(event.CodeEpochChanged, "cursor of epoch %s: the cluster's is %s", c.Epoch, epoch)
	}
	return c, nil
}

// Resume returns q as it goes on after the cursor. A cursor of another filter or
// direction is an *event.Error invalid.
func (c Cursor) Resume(q Query) (Query, error) {
	if c.Reverse != q.Reverse || c.Filter != q.Hash() {
		return q, event.Errorf(event.CodeInvalid, "cursor: belongs to a read with another filter or direction")
	}
	switch {
	case !q.Reverse && c.Position == math.MaxUint64, q.Reverse && c.Position <= 1:
		q.From, q.To = math.MaxUint64, 1 // nothing is left
	case !q.Reverse:
		q.From = max(q.From, c.Position+1)
	case q.To == 0:
		q.To = c.Position - 1
	default:
		q.To = min(q.To, c.Position-1)
	}
	return q, nil
}

// shorten quotes s for a message, cut if it is long.
func shorten(s string) string {
	const most = 64
	if len(s) > most {
		s = s[:most] + "…"
	}
	return strconv.Quote(s)
}
