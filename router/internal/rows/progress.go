package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// versionWithLost is the version of a progress row whose LastLost is not 0.
const versionWithLost = Version + 1

// Progress records how far a subscription has come since its creation or last seek. The row is kept small, because each
// move of the cursor writes it. The stored layout is:
//
//	version | BE8 cursor | BE8 trimmed | BE8 pin | BE8 LastOldDead | in versionWithLost: BE8 LastLost | name
type Progress struct {
	// Name is the subscription's name. It shares memory with the stored row.
	Name []byte
	// Cursor is the position up to which every matching event is finished, stored as pending, or a dead letter.
	Cursor event.Position
	// Below this position, the rows of finished events have been deleted.
	Trimmed event.Position
	// Pin is the first position that the subscription protects from retention, or 0. An event below it can be pending
	// only if retention has already deleted the event.
	Pin event.Position
	// LastOldDead is the position of the last dead letter that a backward seek left beyond the cursor. It is 0 if there
	// was none, or if the cursor has passed it.
	LastOldDead event.Position
	// LastLost is the newest position that the subscription has lost to a purge or to retention, or 0. A seek keeps it.
	LastLost event.Position
}

func (g *Progress) append(dst []byte) []byte {
	version := byte(Version)
	if g.LastLost != 0 {
		version = versionWithLost
	}
	dst = append(dst, version)
	for _, p := range []event.Position{g.Cursor, g.Trimmed, g.Pin, g.LastOldDead} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(p))
	}
	if g.LastLost != 0 {
		dst = binary.BigEndian.AppendUint64(dst, uint64(g.LastLost))
	}
	return append(dst, g.Name...)
}

// ParseProgress decodes the row of a subscription's progress.
func ParseProgress(row []byte) (Progress, error) {
	r := wire.ReadRow(row)
	version := r.Byte()
	if version != Version && version != versionWithLost {
		r.Fail()
	}
	g := Progress{
		Cursor: event.Position(r.BE8()), Trimmed: event.Position(r.BE8()),
		Pin: event.Position(r.BE8()), LastOldDead: event.Position(r.BE8()),
	}
	if version == versionWithLost {
		g.LastLost = event.Position(r.BE8())
	}
	g.Name = r.Rest()
	return g, r.Done(ErrCorrupt, "progress")
}

// GetProgress reads a subscription's progress by its generation number. It returns false if that number is unknown, or
// if a seek or a deletion has made it obsolete.
func GetProgress(tx *core.Tx, generation uint64) (Progress, bool, error) {
	row, err := tx.Get(NumberKey(KindProgress, generation))
	if row == nil || err != nil {
		return Progress{}, false, err
	}
	g, err := ParseProgress(row)
	return g, err == nil, err
}

// PutProgress stores a subscription's progress.
func PutProgress(tx *core.Tx, generation uint64, g *Progress) {
	tx.Put(NumberKey(KindProgress, generation), g.append(make([]byte, 0, 41+len(g.Name))))
}

// ExpectLateAcks notes that events up to a position are recorded as lost, and reports whether g has changed. An
// acknowledgement of such an event retracts its loss. A member may already have the event. Or retention has kept the
// event for another reader, and a seek brings it back.
func (g *Progress) ExpectLateAcks(tx *core.Tx, to event.Position) bool {
	if tx.Feature() < feature.RecordedLosses || to <= g.LastLost {
		return false
	}
	g.LastLost = to
	return true
}
