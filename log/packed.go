package log

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/klauspost/compress/s2"
)

// A packed row has the key, the hash and the records of a plain one (chunk.go), so that a
// segment has one digest, packed or plain:
//
//	value  xxh64 of the records, 8 bytes little endian | records as an S2 block
//
// The hash is checked after unpacking; nothing else guards the block. In a file with erased events
// (erase.go) each row keeps the hash with which it came, for the digest, and has another one:
//
//	value  xxh64 of the records as they came | xxh64 of those that are left | these as an S2 block

// maxRowBytes is more than the records of any row have: a commit has 4 MiB at most.
const maxRowBytes = 8 << 20

var errPacked = errors.New("malformed packed row")

// packRow returns the packed value of a row, in the memory of dst if that is enough. erased says
// that the file has erased events.
func packRow(dst []byte, c *chunk, erased bool) []byte {
	dst = slices.Grow(dst[:0], 2*hashBytes+s2.MaxEncodedLen(len(c.body)))
	dst = binary.LittleEndian.AppendUint64(dst, c.hash)
	if erased {
		dst = binary.LittleEndian.AppendUint64(dst, chunkHash(c.first, c.body))
	}
	head := len(dst)
	//lint:ignore SA1019 The stored format is S2.
	block := s2.EncodeBetter(dst[head:cap(dst)], c.body) // in that memory, since it is enough
	return dst[:head+len(block)]
}

// unpackRow returns the plain value of a packed one, in the memory of dst if that is enough.
// However the row is damaged, it takes no more memory than the longest row.
func unpackRow(dst, value []byte) ([]byte, error) {
	if len(value) < hashBytes {
		return dst, errPacked
	}
	length, err := s2.DecodedLen(value[hashBytes:])
	if err != nil || length > maxRowBytes {
		return dst, errPacked
	}
	size := hashBytes + length
	if cap(dst) < size {
		dst = make([]byte, size)
	}
	dst = dst[:size]
	copy(dst, value[:hashBytes])
	if _, err := s2.Decode(dst[hashBytes:], value[hashBytes:]); err != nil {
		return dst, errPacked
	}
	return dst, nil
}

// decodeRow reads a row of the segment with the header h into c, whose memory it reuses.
func decodeRow(c *chunk, key, value []byte, h *header) (err error) {
	if !h.packed {
		return decodeChunk(c, key, value)
	}
	came := value
	if h.erased > 0 && len(value) > hashBytes {
		value = value[hashBytes:]
	}
	if c.unpacked, err = unpackRow(c.unpacked, value); err != nil {
		return err
	}
	if err := decodeChunk(c, key, c.unpacked); err != nil {
		return err
	}
	c.hash = binary.LittleEndian.Uint64(came)
	return nil
}
