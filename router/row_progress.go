package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// versionWithLost is the version of a progress row whose lastLost is not 0.
const versionWithLost = rowVersion + 1

// progress records how far a subscription has come since its creation or last seek. The row is kept small, because each
// move of the cursor writes it. The stored layout is:
//
//	version | BE8 cursor | BE8 trimmed | BE8 pin | BE8 lastOldDead | in versionWithLost: BE8 lastLost | name
type progress struct {
	// name is the subscription's name. It shares memory with the stored row.
	name []byte
	// cursor is the position up to which every matching event is finished, stored as pending, or a dead letter.
	cursor event.Position
	// Below this position, the rows of finished events have been deleted.
	trimmed event.Position
	// pin is the first position that the subscription protects from retention, or 0. An event below it can be pending
	// only if retention has already deleted the event.
	pin event.Position
	// lastOldDead is the position of the last dead letter that a backward seek left beyond the cursor. It is 0 if there
	// was none, or if the cursor has passed it.
	lastOldDead event.Position
	// lastLost is the newest position that the subscription has lost to a purge or to retention, or 0. A seek keeps it.
	lastLost event.Position
}

func (g *progress) append(dst []byte) []byte {
	version := byte(rowVersion)
	if g.lastLost != 0 {
		version = versionWithLost
	}
	dst = append(dst, version)
	for _, p := range []event.Position{g.cursor, g.trimmed, g.pin, g.lastOldDead} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(p))
	}
	if g.lastLost != 0 {
		dst = binary.BigEndian.AppendUint64(dst, uint64(g.lastLost))
	}
	return append(dst, g.name...)
}

func parseProgress(row []byte) (progress, error) {
	r := wire.ReadRow(row)
	version := r.Byte()
	if version != rowVersion && version != versionWithLost {
		r.Fail()
	}
	g := progress{
		cursor: event.Position(r.BE8()), trimmed: event.Position(r.BE8()),
		pin: event.Position(r.BE8()), lastOldDead: event.Position(r.BE8()),
	}
	if version == versionWithLost {
		g.lastLost = event.Position(r.BE8())
	}
	g.name = r.Rest()
	return g, r.Done(errRow, "progress")
}

// getProgress reads a subscription's progress by its generation number. It returns false if that number is unknown, or
// if a seek or a deletion has made it obsolete.
func getProgress(tx *core.Tx, generation uint64) (progress, bool, error) {
	row, err := tx.Get(numberKey(kindProgress, generation))
	if row == nil || err != nil {
		return progress{}, false, err
	}
	g, err := parseProgress(row)
	return g, err == nil, err
}

func putProgress(tx *core.Tx, generation uint64, g *progress) {
	tx.Put(numberKey(kindProgress, generation), g.append(make([]byte, 0, 41+len(g.name))))
}
