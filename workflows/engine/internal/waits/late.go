package waits

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Apply compares an event with only so many waits. If a group has more, the group is late: its row 'l' has the range of
// positions whose events have not reached all its waits. Further events only extend that range. The leader compares
// them with the waits, and narrows the range until the row is gone (sweep.go).

// lateRange has the positions (after, through] of a late group. The zero value means that the group is not late.
type lateRange struct{ after, through event.Position }

// LateKey returns the key of the row 'l' of the group with a WaiterPrefix.
func LateKey(group []byte) []byte { return rows.NameKey(rows.KindLate, group[1:]) }

// groupOf returns the WaiterPrefix in the key of a wait's row 'w'.
func groupOf(waiter []byte) []byte { return waiter[:len(waiter)-16] }

// parseLate decodes the result of reading a row 'l'. The row lists positions, of which the first and the last count.
func parseLate(row []byte, err error) (lateRange, error) {
	if row == nil || err != nil {
		return lateRange{}, err
	}
	if len(row) == 0 || len(row)%8 != 0 {
		return lateRange{}, fmt.Errorf("%w: late events of %d bytes", rows.ErrCorrupt, len(row))
	}
	return lateRange{event.Position(binary.BigEndian.Uint64(row)) - 1, event.Position(rows.LastNumber(row))}, nil
}

func (l lateRange) put(tx *core.Tx, group []byte) {
	tx.Put(LateKey(group), rows.Pair(uint64(l.after+1), uint64(l.through)))
}

// leaveToLeader makes a group late, from the event at a position on.
func leaveToLeader(tx *core.Tx, group []byte, p event.Position) {
	lateRange{p - 1, p}.put(tx, group)
	tx.Note(note.Look{})
}

// narrowLate notes that no open wait of a group matches an event up to a position.
func narrowLate(tx *core.Tx, group []byte, through event.Position) error {
	late, err := parseLate(tx.Get(LateKey(group)))
	switch {
	case err != nil || late.through == 0 || through <= late.after:
	case through >= late.through:
		tx.Delete(LateKey(group))
	default:
		lateRange{through, late.through}.put(tx, group)
	}
	return err
}
