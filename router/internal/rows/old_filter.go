package rows

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// After a filter change, the leader lists the consumer programs that still expect the old filter. In that list,
// AnyProgram stands for all programs that the leader cannot identify. It sorts last, and is ignored once the change is
// older than wantedFor.
const AnyProgram uint64 = math.MaxUint64

// OldFilter is the row of a filter that was replaced. Here "filter" includes the streams and the where condition. The
// stored layout is:
//
//	version | ByStart | uvarint end | tally | config
type OldFilter struct {
	// Stamp is the time of the filter change, raised if needed to be unique in the subscription. It is the last part of
	// the row's key.
	Stamp int64
	// ByStart is true if a program replaced the filter at startup, and no operator has updated the subscription
	// since.
	ByStart bool
	// End is the position that was last in the journal when the filter changed.
	End event.Position
	SkipTally
	Config []byte // the edri.v1.SubscriptionConfig before the change
}

// SkipTally counts the events that a subscription skips because of a filter change: the old filter selects them, but
// the new filter does not. The stored layout is:
//
//	uvarints: passed, counted, through, events, first, last, found, number of programs | BE8 for each program
type SkipTally struct {
	// These positions track the count of skipped events. The count starts after the last position to which the old
	// filter applied (passed). The other two say how far it has come (counted), and where it ends (through).
	Passed, Counted, Through event.Position

	Events      uint64
	First, Last event.Position // the first and the last skipped event
	Found       int64          // the cluster time at which the last skipped event was counted
	// These are the ids of the programs that were members when the filter changed; see programOf.
	Programs []uint64
}

// Append appends the stored form to dst.
func (t *SkipTally) Append(dst []byte) []byte {
	for _, n := range [...]uint64{
		uint64(t.Passed), uint64(t.Counted), uint64(t.Through), t.Events, uint64(t.First), uint64(t.Last), uint64(t.Found), uint64(len(t.Programs)),
	} {
		dst = binary.AppendUvarint(dst, n)
	}
	for _, program := range t.Programs {
		dst = binary.BigEndian.AppendUint64(dst, program)
	}
	return dst
}

// ReadTally decodes the output of SkipTally.Append.
func ReadTally(r *wire.Row) SkipTally {
	t := SkipTally{
		Passed: event.Position(r.Uvarint()), Counted: event.Position(r.Uvarint()), Through: event.Position(r.Uvarint()),
		Events: r.Uvarint(), First: event.Position(r.Uvarint()), Last: event.Position(r.Uvarint()), Found: int64(r.Uvarint()),
	}
	programs := r.Uvarint()
	if programs > uint64(r.Len()/8) {
		r.Fail()
		return t
	}
	for range programs {
		t.Programs = append(t.Programs, r.BE8())
	}
	return t
}

// OldFilterKey returns the row key of a replaced filter.
func OldFilterKey(generation uint64, stamp int64) []byte {
	return binary.BigEndian.AppendUint64(NumberKey(KindOldFilter, generation), uint64(stamp))
}

// Row returns the stored form.
func (f *OldFilter) Row() []byte {
	row := []byte{Version, 0}
	if f.ByStart {
		row[1] = 1
	}
	row = binary.AppendUvarint(row, uint64(f.End))
	return append(f.Append(row), f.Config...)
}

// ParseOldFilter decodes the row of a replaced filter.
func ParseOldFilter(key, row []byte) (OldFilter, error) {
	r := wire.ReadRow(row)
	r.Version(Version)
	f := OldFilter{Stamp: int64(binary.BigEndian.Uint64(key[9:])), ByStart: r.Byte() != 0, End: event.Position(r.Uvarint())}
	f.SkipTally = ReadTally(&r)
	f.Config = bytes.Clone(r.Rest())
	return f, r.Done(ErrCorrupt, "old filter")
}

// readOldFilters reads the rows of a scan, and closes it.
func readOldFilters(it *store.Iterator) (list []OldFilter, _ error) {
	defer it.Close()
	for it.Next() {
		f, err := ParseOldFilter(it.Key(), it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, f)
	}
	return list, it.Err()
}

// GetOldFilters returns the replaced filters of a subscription, oldest first.
func GetOldFilters(tx *core.Tx, generation uint64) ([]OldFilter, error) {
	if tx.Feature() < feature.FilterLosses {
		return nil, nil
	}
	return readOldFilters(tx.Scan(NumberKey(KindOldFilter, generation), EventsEnd(KindOldFilter, generation), false))
}

// DeleteOldFilters deletes the replaced filters of a generation.
func DeleteOldFilters(tx *core.Tx, generation uint64) error {
	list, err := GetOldFilters(tx, generation)
	for _, f := range list {
		tx.Delete(OldFilterKey(generation, f.Stamp))
	}
	return err
}

// ViewOldFilters is like GetOldFilters, but reads from a read-only view.
func ViewOldFilters(v *core.View, generation uint64) ([]OldFilter, error) {
	return readOldFilters(v.Scan(Table, NumberKey(KindOldFilter, generation), EventsEnd(KindOldFilter, generation), false))
}
