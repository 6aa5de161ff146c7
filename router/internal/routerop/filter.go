package routerop

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// Tally is the operation tally_skipped, by which the leader saves how many events a filter change has skipped.
// Repeating it is harmless. The encoded layout is:
//
//	uvarints: generation, stamp, from | closes | tally
type Tally struct {
	Generation uint64
	Stamp      int64          // the time of the filter change, which identifies the old filter
	From       event.Position // the first skipped event that has not been reported yet
	Closes     bool           // true if the old filter's row is to be deleted
	rows.SkipTally
}

// Encode returns the body of the operation.
func (o *Tally) Encode() []byte {
	b := binary.AppendUvarint(nil, o.Generation)
	b = binary.AppendUvarint(b, uint64(o.Stamp))
	b = binary.AppendUvarint(b, uint64(o.From))
	closes := byte(0)
	if o.Closes {
		closes = 1
	}
	return o.Append(append(b, closes))
}

// DecodeTally decodes the operation tally_skipped.
func DecodeTally(b []byte) (Tally, error) {
	r := wire.ReadRow(b)
	o := Tally{Generation: r.Uvarint(), Stamp: int64(r.Uvarint()), From: event.Position(r.Uvarint()), Closes: r.Byte() != 0}
	o.SkipTally = rows.ReadTally(&r)
	return o, r.Done(wire.ErrMalformed, "tally")
}

// Findings is the operation save_findings, by which the leader saves its statistics about a `where` condition.
// Repeating it is harmless. The operation and the stored row have the same layout:
//
//	version | uvarints: generation, selection, through | filter.Findings
type Findings struct {
	Generation uint64
	Selection  uint64
	Through    event.Position
	Findings   []byte
}

// Encode returns the body of the operation.
func (o Findings) Encode() []byte {
	b := binary.AppendUvarint([]byte{rows.Version}, o.Generation)
	b = binary.AppendUvarint(b, o.Selection)
	return append(binary.AppendUvarint(b, uint64(o.Through)), o.Findings...)
}

// DecodeFindings decodes the operation save_findings.
func DecodeFindings(b []byte) (Findings, error) {
	r := wire.ReadRow(b)
	r.Version(rows.Version)
	o := Findings{Generation: r.Uvarint(), Selection: r.Uvarint(), Through: event.Position(r.Uvarint()), Findings: r.Rest()}
	return o, r.Done(wire.ErrMalformed, "findings")
}
