package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/internal/format/wire"
)

func Pair(a, b uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, 0, 16), a), b)
}

func ParsePair(row []byte, what string) (first, second uint64, err error) {
	b := wire.ReadRow(row)
	first, second = b.BE8(), b.BE8()
	return first, second, b.Done(ErrCorrupt, what)
}

func BoolByte(on bool) byte {
	if on {
		return 1
	}
	return 0
}

// LastNumber is the last number of a key.
func LastNumber(key []byte) uint64 { return binary.BigEndian.Uint64(key[len(key)-8:]) }

// Later adds a duration to a time, and returns the highest time if the sum is beyond it.
func Later(t, d int64) int64 {
	if sum := t + d; sum >= t {
		return sum
	}
	return 1<<63 - 1
}

func Clone(b []byte) []byte { return append([]byte(nil), b...) }
