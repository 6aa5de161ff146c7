package rows

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/store"
)

// ErrCorrupt says that a row has a valid checksum but cannot be decoded. A bug or another program wrote it.
var ErrCorrupt = fmt.Errorf("%w: row cannot be decoded", store.ErrCorrupt)

// BE8 returns v as 8 bytes, big-endian: the form of numbers in keys and rows.
func BE8(v uint64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 0, 8), v) }

// Uint64 is the inverse of BE8.
func Uint64(b []byte) uint64 { return binary.BigEndian.Uint64(b) }

// FirstAfter returns the key at which to start a scan for names with a prefix. The scan then skips all names up to and
// including the given name.
func FirstAfter(prefix, after string) []byte {
	if after >= prefix && after != "" {
		return append([]byte(after), 0)
	}
	return []byte(prefix)
}

// PrefixEnd returns the first key after all keys that begin with prefix, nil if there is none.
func PrefixEnd(prefix string) []byte {
	end := []byte(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xff {
		end = end[:len(end)-1]
	}
	if len(end) == 0 {
		return nil
	}
	end[len(end)-1]++
	return end
}
