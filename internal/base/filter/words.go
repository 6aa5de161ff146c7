package filter

import (
	"bytes"
	"encoding/binary"
)

// The searches of this package look at a word of eight bytes at a time.
const (
	wordBytes  = 8
	inEachByte = 0x0101010101010101
)

func wordAt(b []byte, i int) uint64 { return binary.LittleEndian.Uint64(b[i : i+wordBytes]) }

// bytesBelow is 0 if no byte of a word is less than limit, which is at most 128. Otherwise its lowest bit is in the first such byte.
func bytesBelow(word, limit uint64) uint64 {
	return (word - inEachByte*limit) &^ word & (inEachByte * 0x80)
}

// index is bytes.Index. That function stops at each copy of the text's first byte, and JSON has many. This one stops only
// where the last byte fits too.
func index(b, text []byte) int {
	const maxShort = 32 // a longer text could make the search slow
	i, n := 0, len(text)
	if 0 < n && n <= maxShort {
		first, last := inEachByte*uint64(text[0]), inEachByte*uint64(text[n-1])
		for ; i+n-1+wordBytes <= len(b); i += wordBytes {
			if bytesBelow((wordAt(b, i)^first)|(wordAt(b, i+n-1)^last), 1) == 0 {
				continue
			}
			if at := bytes.Index(b[i:i+n-1+wordBytes], text); at >= 0 {
				return i + at
			}
		}
	}
	if at := bytes.Index(b[i:], text); at >= 0 {
		return i + at
	}
	return -1
}
