package rows

import (
	"cmp"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
)

// NewRuns is the row of the version with which new runs of a workflow begin: version |
// uvarints: served, set. Without a row they begin with the highest version that is defined.
type NewRuns struct {
	Served uint32 // the newest that workers serve, as the leader said last, or one defined since; 0: it said none
	Set    uint32 // by a person; 0: none
}

// Version returns with which version new runs begin, where highest is defined.
func (n NewRuns) Version(highest uint32) uint32 { return cmp.Or(n.Set, n.Served, highest) }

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

func ReadNewRuns(tx *core.Tx, typ []byte) (NewRuns, error) {
	row, err := tx.Get(NameKey(KindNewRuns, typ))
	if err != nil {
		return NewRuns{}, err
	}
	return parseNewRuns(row)
}

func ViewNewRuns(v *core.View, typ []byte) (NewRuns, error) {
	row, err := v.Get(Table, NameKey(KindNewRuns, typ))
	if err != nil {
		return NewRuns{}, err
	}
	return parseNewRuns(row)
}
