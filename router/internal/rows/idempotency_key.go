package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Used records that an idempotency key has been used. The stored layout is:
//
//	version | uvarint position | digest
//
// One timer deletes the row when it expires. The row's key is derived from the caller and the idempotency key.
type Used struct {
	First  event.Position
	Digest []byte
}

// Append appends the stored form to dst.
func (u Used) Append(dst []byte) []byte {
	return append(binary.AppendUvarint(append(dst, Version), uint64(u.First)), u.Digest...)
}

// ParseUsed decodes the row of an idempotency key.
func ParseUsed(row []byte) (Used, error) {
	r := wire.ReadRow(row)
	r.Version(Version)
	u := Used{First: event.Position(r.Uvarint())}
	u.Digest = r.Rest()
	return u, r.Done(ErrCorrupt, "idempotency key")
}
