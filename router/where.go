package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// whereMeaning keeps old `where` conditions working as before. Since the feature level feature.WhereConverts,
// conditions convert strings when they compare values. An older condition does not (see filter.Where.Strict), even if
// it is replaced and later restored.
type whereMeaning struct {
	converts bool
	except   string
}

func (m whereMeaning) isStrict(where string) bool { return !m.converts || where == m.except }

// findingsOp is the operation save_findings, by which the leader saves its statistics about a `where` condition.
// Repeating it is harmless. The operation and the stored row have the same layout:
//
//	version | uvarints: generation, selection, through | filter.Findings
type findingsOp struct {
	generation uint64
	selection  uint64
	through    event.Position
	findings   []byte
}

func (o findingsOp) encode() []byte {
	b := binary.AppendUvarint([]byte{rowVersion}, o.generation)
	b = binary.AppendUvarint(b, o.selection)
	return append(binary.AppendUvarint(b, uint64(o.through)), o.findings...)
}

func decodeFindings(b []byte) (findingsOp, error) {
	r := wire.ReadRow(b)
	r.Version(rowVersion)
	o := findingsOp{generation: r.Uvarint(), selection: r.Uvarint(), through: event.Position(r.Uvarint()), findings: r.Rest()}
	return o, r.Done(wire.ErrMalformed, "findings")
}

// putFindings stores the leader's statistics about a subscription's `where` condition.
func putFindings(tx *core.Tx, o findingsOp) ([]byte, error) {
	_, exists, err := getProgress(tx, o.generation)
	if exists {
		tx.Put(numberKey(kindFindings, o.generation), o.encode())
	}
	return nil, err
}
