package log

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// formatVersion is the newest version of segment files that is known. A file has the oldest
// version whose readers understand it: 2 if its rows are packed or its records have fields.
// Events are erased in packed files only.
const formatVersion = 2

const (
	headerBytes    = 112
	headerChecksum = headerBytes - crcBytes

	headerSealed = 1 << 0
	headerPacked = 1 << 1
	headerFields = 1 << 2
	flagsOfOne   = headerSealed
)

var errHeader = errors.New("malformed header")

// header is the row that describes a segment's content. Every transaction rewrites it:
//
//	0    4  format version             all little endian
//	4    4  flags: 1 sealed, 2 the rows are packed (packed.go), 4 records may have
//	        fields (record.go)
//	8    8  first position
//	16   8  last position, first-1 when empty
//	24   8  last position that the posting lists cover
//	32   8  stamp of the first record, 0 when empty
//	40   8  stamp of the last record, 0 when empty
//	48   8  bytes of all records
//	56   8  bytes of the records that the posting lists cover
//	64   8  bytes of the records that were erased, less those left in their places (erase.go)
//	72  32  digest of all rows, unless sealed without the last, which may yet grow
//	104  4  0
//	108  4  crc32c over the bytes before
type header struct {
	first, last, indexed  event.Position
	firstStamp, lastStamp int64
	bytes, indexedBytes   int64
	erased                int64 // from version 2 on
	sealed                bool
	packed, fields        bool // from version 2 on
	digest                digest
}

func (h *header) empty() bool { return h.last < h.first }

func (h *header) flags() (flags uint32) {
	if h.sealed {
		flags |= headerSealed
	}
	if h.packed {
		flags |= headerPacked
	}
	if h.fields {
		flags |= headerFields
	}
	return flags
}

// describes reports whether o is the header of a segment with the same digest. One file may be
// packed and the other plain, and others of its events may be erased.
func (h header) describes(o *header) bool {
	h.packed, h.erased = o.packed, o.erased
	return h == *o
}

// stored is the size of the records that are in the file.
func (h *header) stored() int64 { return h.bytes - h.erased }

func (h *header) append(dst []byte) []byte {
	start := len(dst)
	flags, version := h.flags(), uint32(1)
	if flags&^flagsOfOne != 0 {
		version = 2
	}
	dst = binary.LittleEndian.AppendUint32(dst, version)
	dst = binary.LittleEndian.AppendUint32(dst, flags)
	for _, v := range [...]uint64{
		uint64(h.first), uint64(h.last), uint64(h.indexed), uint64(h.firstStamp), uint64(h.lastStamp),
		uint64(h.bytes), uint64(h.indexedBytes), uint64(h.erased),
	} {
		dst = binary.LittleEndian.AppendUint64(dst, v)
	}
	dst = append(dst, h.digest[:]...)
	dst = binary.LittleEndian.AppendUint32(dst, 0)
	return binary.LittleEndian.AppendUint32(dst, checksum(dst[start:]))
}

// parseHeader reads a header. A version that it does not know is ErrFormat, whatever follows it. But the
// version itself may be damaged, so the checksum comes first: in a header of this size, every version
// keeps it in its place.
func parseHeader(b []byte) (header, error) {
	if len(b) < 4 {
		return header{}, errHeader
	}
	if len(b) == headerBytes && checksum(b[:headerChecksum]) != binary.LittleEndian.Uint32(b[headerChecksum:]) {
		return header{}, errChecksum
	}
	if v := binary.LittleEndian.Uint32(b); v > formatVersion {
		return header{}, fmt.Errorf("segment of version %d, known is %d: %w", v, formatVersion, store.ErrFormat)
	}
	if len(b) != headerBytes {
		return header{}, errHeader
	}
	field := func(offset int) uint64 { return binary.LittleEndian.Uint64(b[offset:]) }
	h := header{
		first: event.Position(field(8)), last: event.Position(field(16)), indexed: event.Position(field(24)),
		firstStamp: int64(field(32)), lastStamp: int64(field(40)),
		bytes: int64(field(48)), indexedBytes: int64(field(56)), erased: int64(field(64)),
		sealed: b[4]&headerSealed != 0, packed: b[4]&headerPacked != 0, fields: b[4]&headerFields != 0,
	}
	copy(h.digest[:], b[72:])
	if h.first == 0 || h.last < h.first-1 || h.indexed < h.first-1 || h.indexed > h.last ||
		h.firstStamp > h.lastStamp || h.indexedBytes < 0 || h.indexedBytes > h.bytes || (h.sealed && h.indexed != h.last) || (h.packed && !h.sealed) ||
		h.erased < 0 || h.erased > h.bytes || (h.erased > 0 && !h.packed) ||
		!bytes.Equal(h.append(nil), b) {
		return header{}, errHeader
	}
	return h, nil
}
