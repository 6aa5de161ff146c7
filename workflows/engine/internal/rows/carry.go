package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
)

// Carry describes the signals that went ahead of a run's end: version | BE8 number of the run to
// come | uvarints: signals, their bytes.
type Carry struct {
	Heir, Signals, Bytes uint64
}

func (c *Carry) Append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, Version), c.Heir)
	return binary.AppendUvarint(binary.AppendUvarint(dst, c.Signals), c.Bytes)
}

func ParseCarry(row []byte) (Carry, error) {
	if row == nil {
		return Carry{}, nil // nothing did
	}
	b := wire.ReadRow(row)
	b.Version(Version)
	c := Carry{Heir: b.BE8(), Signals: b.Uvarint(), Bytes: b.Uvarint()}
	return c, b.Done(ErrCorrupt, "carry of a run")
}

func CarryOf(tx *core.Tx, r *Run) (Carry, error) {
	row, err := tx.Get(NumberKey(KindCarry, r.Number))
	if err != nil {
		return Carry{}, err
	}
	return ParseCarry(row)
}
