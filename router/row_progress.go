package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// progress is the row of a generation. It is kept small, because each advance writes it:
//
//	version | BE8 cursor | BE8 trimmed | BE8 pin | BE8 lastOldDead | name
type progress struct {
	// name of the subscription; it aliases the row.
	name []byte
	// Every matching event at or below cursor is done, pending or dead.
	cursor event.Position
	// The rows of done events below trimmed have been deleted.
	trimmed event.Position
	// pin is the first position that the generation protects from retention, or 0. An event below it can be pending
	// only if retention has already deleted the event.
	pin event.Position
	// lastOldDead is the position of the last dead letter that a backward seek left beyond the cursor. It is 0 if there
	// was none, or if the cursor has passed it.
	lastOldDead event.Position
}

func (g *progress) append(dst []byte) []byte {
	dst = append(dst, rowVersion)
	for _, p := range []event.Position{g.cursor, g.trimmed, g.pin, g.lastOldDead} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(p))
	}
	return append(dst, g.name...)
}

func parseProgress(row []byte) (progress, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	g := progress{
		cursor: event.Position(r.BE8()), trimmed: event.Position(r.BE8()),
		pin: event.Position(r.BE8()), lastOldDead: event.Position(r.BE8()),
	}
	g.name = r.Rest()
	return g, r.Done(errRow, "progress")
}

// getProgress reads the progress of a generation, false if there is no such generation
// or it is over.
func getProgress(tx *core.Tx, generation uint64) (progress, bool, error) {
	row, err := tx.Get(numberKey(kindProgress, generation))
	if row == nil || err != nil {
		return progress{}, false, err
	}
	g, err := parseProgress(row)
	return g, err == nil, err
}

func putProgress(tx *core.Tx, generation uint64, g *progress) {
	tx.Put(numberKey(kindProgress, generation), g.append(make([]byte, 0, 33+len(g.name))))
}
