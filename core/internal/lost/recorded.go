package lost

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// A subscription or link keeps its losses until somebody dismisses them. Its state machine sets
// core.StateMachine.RecordsLosses, and leaves two kinds of keys in its table to this package:
//
//	'y' name   the losses that raise an alarm, oldest first
//	'z' name   the other losses
//
// The two lists are apart, so that no merge mixes them, and so that the status reads only the first. A row is:
//
//	version | for each loss: uvarint number, uvarint reader, uvarint stamp, text cause, dead, Lost
const (
	Alarming      = 'y'
	Quiet         = 'z'
	lossesVersion = 1
)

// These limits decide the contents of rows, so they must never change.
const (
	// A loss is merged with the previous loss of its kind if it follows within this time. Retention and the purge of a
	// tenant both delete in many steps.
	mergeLossesWithin = time.Minute
	// maxRecordedLosses is the length of one list. Beyond it, the oldest two losses of one kind are merged.
	maxRecordedLosses = 20
	// If more names than this have such a list, a deleted subscription or link takes its list with it. Otherwise
	// programs that make up names would fill the state.
	MaxOrphaned = 1000
)

// Lists has both kinds of keys.
var Lists = [...]byte{Alarming, Quiet}

// Recorded says that a subscription or link will never get some events.
type Recorded struct {
	Lost
	// Reader is the id of the subscription, which tells it from earlier subscriptions with its name. It is 0 for a
	// link.
	Reader uint64
	By     Cause
	Dead   bool // the events were dead letters
	// Alarm is true if the loss raises an alarm. That is decided once, so that a later change of the settings cannot
	// hide the loss.
	Alarm bool
	// Number comes from core.Tx.Incarnation. A loss that grows gets a new number, so that a person who has seen only
	// its first part cannot dismiss it.
	Number uint64
	// Stamp is when the latest of the events was lost, in nanoseconds since 1970.
	Stamp int64
}

func (l Recorded) sameKind(other Recorded) bool {
	return l.By == other.By && l.Dead == other.Dead
}

func (l Recorded) sameKindAndReader(other Recorded) bool {
	return l.sameKind(other) && l.Reader == other.Reader
}

// WithLoss appends a loss to a list, and merges two losses if they are close in time or if the list is full.
func WithLoss(list []Recorded, l Recorded, newNumber func() uint64) []Recorded {
	list = append(list, l)
	merge := func(older, newer int) []Recorded {
		list[older].Add(list[newer].Lost)
		list[newer].Lost = list[older].Lost
		return slices.Delete(list, older, older+1)
	}
	for i := len(list) - 2; i >= 0; i-- {
		if list[i].sameKindAndReader(l) && l.Stamp-list[i].Stamp < int64(mergeLossesWithin) {
			return merge(i, len(list)-1)
		}
	}
	if len(list) <= maxRecordedLosses {
		return list
	}
	older, newer := oldestPair(list, Recorded.sameKindAndReader)
	if older < 0 {
		older, newer = oldestPair(list, Recorded.sameKind) // A full list has more losses than there are kinds.
	}
	list[newer].Number = newNumber()
	return merge(older, newer)
}

// oldestPair returns the indexes of the oldest two losses that are alike, or -1 twice.
func oldestPair(list []Recorded, alike func(a, b Recorded) bool) (older, newer int) {
	for newer := range list {
		for older := range newer {
			if alike(list[older], list[newer]) {
				return older, newer
			}
		}
	}
	return -1, -1
}

// Key returns the key of one list of a subscription or link.
func Key(list byte, name string) []byte { return append([]byte{list}, name...) }

// AppendList encodes a row.
func AppendList(dst []byte, list []Recorded) []byte {
	dst = append(dst, lossesVersion)
	for _, l := range list {
		for _, n := range [...]uint64{l.Number, l.Reader, uint64(l.Stamp)} {
			dst = binary.AppendUvarint(dst, n)
		}
		dst = l.Append(append(wire.AppendText(dst, l.By), byteOf(l.Dead)))
	}
	return dst
}

// ParseList decodes a row, which may be nil.
func ParseList(key, row []byte) (list []Recorded, _ error) {
	if row == nil {
		return nil, nil
	}
	r := wire.ReadRow(row)
	r.Version(lossesVersion)
	for r.More() {
		l := Recorded{Number: r.Uvarint(), Reader: r.Uvarint(), Stamp: int64(r.Uvarint()), By: Cause(r.Text()), Dead: r.Byte() != 0}
		l.Lost, l.Alarm = readLost(&r), key[0] == Alarming
		list = append(list, l)
	}
	return list, r.Done(rows.ErrCorrupt, "losses")
}

// Retract takes an event out of the losses whose positions are exact.
func Retract(list []Recorded, p event.Position) []Recorded {
	for i := range list {
		l := &list[i]
		if l.Dead || l.More || l.Events != l.Positions.Size() || len(l.Positions.Within(p, p)) == 0 {
			continue
		}
		rest := l.Within(0, p-1)
		rest.Add(l.Within(p+1, event.FirstUnrecorded))
		l.Lost = rest
	}
	return slices.DeleteFunc(list, func(l Recorded) bool { return len(l.Positions) == 0 })
}
