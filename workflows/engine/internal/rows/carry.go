package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
)

// Carry describes the signals that a run has stored for its successor before it continues as new. Heir is the number
// that the successor will have. The stored layout is: version | BE8 heir | uvarints: signals, bytes.
type Carry struct {
	Heir, Signals, Bytes uint64
}

// Append appends the encoded row to dst.
func (c *Carry) Append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, Version), c.Heir)
	return binary.AppendUvarint(binary.AppendUvarint(dst, c.Signals), c.Bytes)
}

// ParseCarry decodes a Carry. A nil row gives the zero value.
func ParseCarry(row []byte) (Carry, error) {
	if row == nil {
		return Carry{}, nil // The run has stored no signals for its successor.
	}
	b := wire.ReadRow(row)
	b.Version(Version)
	c := Carry{Heir: b.BE8(), Signals: b.Uvarint(), Bytes: b.Uvarint()}
	return c, b.Done(ErrCorrupt, "carry of a run")
}

// CarryOf reads the description of the signals that r has stored in advance for its successor.
func CarryOf(tx *core.Tx, r *Run) (Carry, error) {
	row, err := tx.Get(NumberKey(KindCarry, r.Number))
	if err != nil {
		return Carry{}, err
	}
	return ParseCarry(row)
}
