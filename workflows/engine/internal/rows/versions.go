package rows

import (
	"cmp"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
)

// NewRuns is the row that selects the workflow version for new runs. Without this row, they use the highest defined
// version. The stored layout is: version | uvarints: served, set.
type NewRuns struct {
	// Served is the newest version that workers serve, as the leader last reported, or a version that was defined since
	// then. It is 0 if the leader has reported none.
	Served uint32
	Set    uint32 // the version that a person has chosen, or 0
}

// Version returns the workflow version for new runs, given the highest defined version.
func (n NewRuns) Version(highest uint32) uint32 { return cmp.Or(n.Set, n.Served, highest) }

// Append appends the encoded row to dst.
func (n NewRuns) Append(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, Version), uint64(n.Served))
	return binary.AppendUvarint(dst, uint64(n.Set))
}

func parseNewRuns(row []byte) (NewRuns, error) {
	if row == nil {
		return NewRuns{}, nil
	}
	b := wire.ReadRow(row)
	b.Version(Version)
	n := NewRuns{Served: uint32(b.Uvarint()), Set: uint32(b.Uvarint())}
	return n, b.Done(ErrCorrupt, "version of new runs")
}

// ReadNewRuns reads a workflow's NewRuns in a transaction.
func ReadNewRuns(tx *core.Tx, typ []byte) (NewRuns, error) {
	row, err := tx.Get(NameKey(KindNewRuns, typ))
	if err != nil {
		return NewRuns{}, err
	}
	return parseNewRuns(row)
}

// ViewNewRuns reads a workflow's NewRuns from a view.
func ViewNewRuns(v *core.View, typ []byte) (NewRuns, error) {
	row, err := v.Get(Table, NameKey(KindNewRuns, typ))
	if err != nil {
		return NewRuns{}, err
	}
	return parseNewRuns(row)
}
