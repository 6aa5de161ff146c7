package filter

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// The searches of this package look at a word of eight bytes at a time.
const (
	wordBytes  = 8
	blockBytes = 2 * wordBytes
	inEachByte = 0x0101010101010101
)

func wordAt(b []byte, i int) uint64 { return binary.LittleEndian.Uint64(b[i : i+wordBytes]) }

// bytesBelow is 0 if no byte of a word is less than limit, which is at most 128. Otherwise it has a bit in each such
// byte, and in no byte before the first one.
func bytesBelow(word, limit uint64) uint64 {
	return (word - inEachByte*limit) &^ word & (inEachByte * 0x80)
}

// index is bytes.Index. That function stops at each copy of the text's first byte, and JSON has many. This one stops only
// where the last byte fits too.
func index(b, text []byte) int {
	const maxShort = 32 // a longer text could make the search slow
	n := len(text)
	end := len(b) - n + 1 - blockBytes // the start of the last block
	if n == 0 || n > maxShort || end < 0 {
		return bytes.Index(b, text)
	}
	first, last := inEachByte*uint64(text[0]), inEachByte*uint64(text[n-1])
	for i := 0; i < end+blockBytes; i += blockBytes {
		i = min(i, end)
		heads, tails := b[i:i+blockBytes:len(b)], b[i+n-1:i+n-1+blockBytes:len(b)]
		low := bytesBelow((wordAt(heads, 0)^first)|(wordAt(tails, 0)^last), 1)
		high := bytesBelow((wordAt(heads, wordBytes)^first)|(wordAt(tails, wordBytes)^last), 1)
		if low|high == 0 {
			continue
		}
		for half, fits := range [...]uint64{low, high} {
			for ; fits != 0; fits &= fits - 1 {
				if at := i + half*wordBytes + bits.TrailingZeros64(fits)/8; bytes.HasPrefix(b[at:], text) {
					return at
				}
			}
		}
	}
	return -1
}
