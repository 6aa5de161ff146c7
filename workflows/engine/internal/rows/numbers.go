package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/internal/format/wire"
)

// Pair encodes two numbers as 8 big-endian bytes each.
func Pair(a, b uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, 0, 16), a), b)
}

// ParsePair decodes the two numbers that Pair has encoded. The last argument names the row, for the error message.
func ParsePair(row []byte, what string) (first, second uint64, err error) {
	b := wire.ReadRow(row)
	first, second = b.BE8(), b.BE8()
	return first, second, b.Done(ErrCorrupt, what)
}

// BoolByte returns 1 for true and 0 for false.
func BoolByte(on bool) byte {
	if on {
		return 1
	}
	return 0
}

// LastNumber returns the last 8 bytes of a key as a big-endian number.
func LastNumber(key []byte) uint64 { return binary.BigEndian.Uint64(key[len(key)-8:]) }

// Later adds a duration to a time. On overflow it returns the highest possible time.
func Later(t, d int64) int64 {
	if sum := t + d; sum >= t {
		return sum
	}
	return 1<<63 - 1
}

// Clone copies b. Unlike bytes.Clone, it returns nil for any empty slice.
func Clone(b []byte) []byte { return append([]byte(nil), b...) }
