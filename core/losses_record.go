package core

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// A subscription or link keeps its losses until somebody dismisses them. Its state machine sets
// StateMachine.RecordsLosses, and leaves two kinds of keys in its table to this file:
//
//	'y' name   the losses that raise an alarm, oldest first
//	'z' name   the other losses
//
// The two lists are apart, so that no merge mixes them, and so that the status reads only the first. A row is:
//
//	version | for each loss: uvarint number, uvarint reader, uvarint stamp, text cause, dead, Lost
const (
	alarmingLosses = 'y'
	quietLosses    = 'z'
	lossesVersion  = 1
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
	maxOrphanedLosses = 1000
)

var lossLists = [...]byte{alarmingLosses, quietLosses}

// RecordedLoss says that a subscription or link will never get some events.
type RecordedLoss struct {
	Lost
	// Reader is the id of the subscription, which tells it from earlier subscriptions with its name. It is 0 for a link.
	Reader uint64
	By     Cause
	Dead   bool // the events were dead letters
	// Alarm is true if the loss raises an alarm. That is decided once, so that a later change of the settings cannot
	// hide the loss.
	Alarm bool
	// Number comes from Tx.Incarnation. A loss that grows gets a new number, so that a person who has seen only its
	// first part cannot dismiss it.
	Number uint64
	// Stamp is when the latest of the events was lost, in nanoseconds since 1970.
	Stamp int64
}

func (l RecordedLoss) sameKind(other RecordedLoss) bool {
	return l.By == other.By && l.Dead == other.Dead
}

func (l RecordedLoss) sameKindAndReader(other RecordedLoss) bool {
	return l.sameKind(other) && l.Reader == other.Reader
}

// RecordLoss stores a loss of the named subscription or link, and gives it its Number and Stamp. It does nothing if the
// loss has no positions, or below feature.RecordedLosses. Only retention and its rules can raise an alarm.
func (t *Tx) RecordLoss(name string, l RecordedLoss) error {
	if t.Feature() < feature.RecordedLosses || len(l.Positions) == 0 {
		return nil
	}
	key := lossesKey(quietLosses, name)
	if l.Alarm && (l.By == ByRetention || l.By == ByRule) {
		key = lossesKey(alarmingLosses, name)
	}
	l.Number, l.Stamp = t.Incarnation(), t.Stamp()
	return t.changeLosses(key, func(list []RecordedLoss) []RecordedLoss { return withLoss(list, l, t.Incarnation) })
}

// withLoss appends a loss to a list, and merges two losses if they are close in time or if the list is full.
func withLoss(list []RecordedLoss, l RecordedLoss, newNumber func() uint64) []RecordedLoss {
	list = append(list, l)
	merge := func(older, newer int) []RecordedLoss {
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
	older, newer := oldestPair(list, RecordedLoss.sameKindAndReader)
	if older < 0 {
		older, newer = oldestPair(list, RecordedLoss.sameKind) // A full list has more losses than there are kinds.
	}
	list[newer].Number = newNumber()
	return merge(older, newer)
}

// oldestPair returns the indexes of the oldest two losses that are alike, or -1 twice.
func oldestPair(list []RecordedLoss, alike func(a, b RecordedLoss) bool) (older, newer int) {
	for newer := range list {
		for older := range newer {
			if alike(list[older], list[newer]) {
				return older, newer
			}
		}
	}
	return -1, -1
}

// RetractLoss takes an event out of the recorded losses, because its reader has handled it after all. A loss whose
// positions are not exact stays as it is, because it may never have counted the event.
func (t *Tx) RetractLoss(name string, p event.Position) error {
	retract := func(list []RecordedLoss) []RecordedLoss {
		for i := range list {
			l := &list[i]
			if l.Dead || l.More || l.Events != l.Positions.Size() || len(l.Positions.Within(p, p)) == 0 {
				continue
			}
			rest := l.Within(0, p-1)
			rest.Add(l.Within(p+1, event.FirstUnrecorded))
			l.Lost = rest
		}
		return slices.DeleteFunc(list, func(l RecordedLoss) bool { return len(l.Positions) == 0 })
	}
	return t.changeBothLists(name, retract)
}

// dismissLosses deletes the recorded losses with the given numbers, or all losses of the name if there are no numbers.
// It returns how many it has deleted.
func (t *Tx) dismissLosses(name string, numbers []uint64) (count int, err error) {
	err = t.changeBothLists(name, func(list []RecordedLoss) []RecordedLoss {
		kept := slices.DeleteFunc(list, func(l RecordedLoss) bool { return len(numbers) == 0 || slices.Contains(numbers, l.Number) })
		count += len(list) - len(kept)
		return kept
	})
	return count, err
}

// OrphanLosses must be called when a subscription or link is deleted. Its losses stay, up to maxOrphanedLosses.
func (t *Tx) OrphanLosses(name string) error {
	for _, list := range lossLists {
		row, err := t.Get(lossesKey(list, name))
		if err != nil {
			return err
		}
		if row == nil {
			continue
		}
		names, err := countKeys(t.Scan([]byte{list}, []byte{list + 1}, false), maxOrphanedLosses+1)
		if err != nil {
			return err
		}
		if names > maxOrphanedLosses {
			t.Delete(lossesKey(list, name))
		}
	}
	return nil
}

func (t *Tx) changeBothLists(name string, change func([]RecordedLoss) []RecordedLoss) error {
	for _, list := range lossLists {
		if err := t.changeLosses(lossesKey(list, name), change); err != nil {
			return err
		}
	}
	return nil
}

func (t *Tx) changeLosses(key []byte, change func([]RecordedLoss) []RecordedLoss) error {
	row, err := t.Get(key)
	if err != nil {
		return err
	}
	list, err := parseLosses(key, row)
	if err != nil {
		return err
	}
	if list = change(list); len(list) == 0 {
		if row != nil {
			t.Delete(key)
		}
	} else if changed := appendLosses(nil, list); !bytes.Equal(changed, row) { // Most acknowledgements retract nothing.
		t.Put(key, changed)
	}
	return nil
}

func lossesKey(list byte, name string) []byte { return append([]byte{list}, name...) }

func appendLosses(dst []byte, list []RecordedLoss) []byte {
	dst = append(dst, lossesVersion)
	for _, l := range list {
		for _, n := range [...]uint64{l.Number, l.Reader, uint64(l.Stamp)} {
			dst = binary.AppendUvarint(dst, n)
		}
		dst = l.Append(append(wire.AppendText(dst, l.By), byteOf(l.Dead)))
	}
	return dst
}

// parseLosses decodes a row, which may be nil.
func parseLosses(key, row []byte) (list []RecordedLoss, _ error) {
	if row == nil {
		return nil, nil
	}
	r := wire.ReadRow(row)
	r.Version(lossesVersion)
	for r.More() {
		l := RecordedLoss{Number: r.Uvarint(), Reader: r.Uvarint(), Stamp: int64(r.Uvarint()), By: Cause(r.Text()), Dead: r.Byte() != 0}
		l.Lost, l.Alarm = readLost(&r), key[0] == alarmingLosses
		list = append(list, l)
	}
	return list, r.Done(errRow, "losses")
}
