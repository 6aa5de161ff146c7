package router

import (
	"bytes"
	"encoding/binary"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// oldFilter is the row of a filter that was replaced. Here "filter" includes the streams and the where condition. The
// stored layout is:
//
//	version | byStart | uvarint end | tally | config
type oldFilter struct {
	// stamp is the time of the filter change, raised if needed to be unique in the subscription. It is the last part of
	// the row's key.
	stamp int64
	// byStart is true if a program replaced the filter at startup, and no operator has updated the subscription
	// since.
	byStart bool
	// end is the position that was last in the journal when the filter changed.
	end event.Position
	skipTally
	config []byte // the edri.v1.SubscriptionConfig before the change
}

// skipTally counts the events that a subscription skips because of a filter change: the old filter selects them, but
// the new filter does not. The stored layout is:
//
//	uvarints: passed, counted, through, events, first, last, found, number of programs | BE8 for each program
type skipTally struct {
	// These positions track the count of skipped events. The count starts after the last position to which the old
	// filter applied (passed). The other two say how far it has come (counted), and where it ends (through).
	passed, counted, through event.Position

	events      uint64
	first, last event.Position // the first and the last skipped event
	found       int64          // the cluster time at which the last skipped event was counted
	// These are the ids of the programs that were members when the filter changed; see programOf.
	programs []uint64
}

func (t *skipTally) append(dst []byte) []byte {
	for _, n := range [...]uint64{
		uint64(t.passed), uint64(t.counted), uint64(t.through), t.events, uint64(t.first), uint64(t.last), uint64(t.found), uint64(len(t.programs)),
	} {
		dst = binary.AppendUvarint(dst, n)
	}
	for _, program := range t.programs {
		dst = binary.BigEndian.AppendUint64(dst, program)
	}
	return dst
}

func readTally(r *wire.Row) skipTally {
	t := skipTally{
		passed: event.Position(r.Uvarint()), counted: event.Position(r.Uvarint()), through: event.Position(r.Uvarint()),
		events: r.Uvarint(), first: event.Position(r.Uvarint()), last: event.Position(r.Uvarint()), found: int64(r.Uvarint()),
	}
	programs := r.Uvarint()
	if programs > uint64(r.Len()/8) {
		r.Fail()
		return t
	}
	for range programs {
		t.programs = append(t.programs, r.BE8())
	}
	return t
}

func oldFilterKey(generation uint64, stamp int64) []byte {
	return binary.BigEndian.AppendUint64(numberKey(kindOldFilter, generation), uint64(stamp))
}

func (f *oldFilter) row() []byte {
	row := []byte{rowVersion, 0}
	if f.byStart {
		row[1] = 1
	}
	row = binary.AppendUvarint(row, uint64(f.end))
	return append(f.append(row), f.config...)
}

func parseOldFilter(key, row []byte) (oldFilter, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	f := oldFilter{stamp: int64(binary.BigEndian.Uint64(key[9:])), byStart: r.Byte() != 0, end: event.Position(r.Uvarint())}
	f.skipTally = readTally(&r)
	f.config = bytes.Clone(r.Rest())
	return f, r.Done(errRow, "old filter")
}

// readOldFilters reads the rows of a scan, and closes it.
func readOldFilters(it *store.Iterator) (list []oldFilter, _ error) {
	defer it.Close()
	for it.Next() {
		f, err := parseOldFilter(it.Key(), it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, f)
	}
	return list, it.Err()
}
