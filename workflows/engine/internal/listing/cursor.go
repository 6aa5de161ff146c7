package listing

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	listCursorVersion = 1
	listCursorHead    = 1 + 1 + 8
	maxListCursor     = 2048
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func errListCursor() *event.Error {
	return event.Errorf(event.CodeInvalid, "cursor: is none that a list with this filter gave out")
}

// Cursor encodes the place at which a page ended. The cursor is base64url without padding. The layout of its bytes is
// (offset, length, content):
//
//	0    1  version, 1
//	1    1  0: a number follows, 1: a key of the index
//	2    8  the first bytes of the filter's SHA-256
//	10      the last run number (8 bytes) or index key that was scanned
//	    4  crc32c of the bytes before, big endian
func Cursor(filter string, key bool, at []byte) string {
	sum := sha256.Sum256([]byte(filter))
	b := append([]byte{listCursorVersion, rows.BoolByte(key)}, sum[:8]...)
	b = append(b, at...)
	b = binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
	return base64.RawURLEncoding.EncodeToString(b)
}

// parseListCursor returns the place at which the previous page ended, or nil if the cursor is empty.
func parseListCursor(cursor, filter string, key bool) ([]byte, error) {
	if cursor == "" {
		return nil, nil
	}
	if len(cursor) > maxListCursor {
		return nil, errListCursor()
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(cursor)
	if err != nil || len(b) < listCursorHead+4 {
		return nil, errListCursor()
	}
	rest, sum := b[:len(b)-4], binary.BigEndian.Uint32(b[len(b)-4:])
	hash := sha256.Sum256([]byte(filter))
	if crc32.Checksum(rest, castagnoli) != sum || rest[0] != listCursorVersion || rest[1] != rows.BoolByte(key) ||
		string(rest[2:listCursorHead]) != string(hash[:8]) {
		return nil, errListCursor()
	}
	return rest[listCursorHead:], nil
}
