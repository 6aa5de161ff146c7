package cron

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
)

// With id_per_time, several delayed events can share a source and id. The key of each row then ends with its due time:
//
//	kindLater | identity | BE8 at
//
// The due time also becomes part of the appended event's id, because links and consumers detect duplicates by that id.

const (
	// maxTimesPerID limits the waiting events with one source and id, because one operation cancels them all.
	maxTimesPerID = 100
	// maxTimedIDBytes leaves room for the due time.
	maxTimedIDBytes = event.MaxNameBytes - len("@2006-01-02T15:04:05.999999999Z")
)

func timedKey(key []byte, at int64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clip(key), uint64(at))
}

func isTimedKey(key []byte) bool { return len(key) > 1+identityBytes }

// afterTimedKeys returns a key above those of all waiting events with the identity in key.
func afterTimedKeys(key []byte) []byte { return timedKey(key, maxTime+1) }

// waitingEvent describes the row of a delayed event, without the event's data.
type waitingEvent struct {
	key    []byte
	timer  timers.Timer
	digest [8]byte
	stream string // as it was given
	target string // see laterRow.target
}

// waitingEvents returns the waiting events with the identity in key.
func waitingEvents(tx *core.Tx, key []byte) (list []waitingEvent, _ error) {
	it := tx.Scan(key, afterTimedKeys(key), false)
	defer it.Close()
	for it.Next() {
		l, err := parseLater(it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, waitingEvent{
			key: bytes.Clone(it.Key()), timer: timers.Timer{Due: l.at, Number: l.timer},
			digest: l.digest, stream: string(l.stream), target: l.target(),
		})
	}
	return list, it.Err()
}

// withTimedID returns the encoded event with its due time in its id.
func (l *laterRow) withTimedID() ([]byte, error) {
	e, err := event.DecodeEvent(l.event)
	if err != nil {
		return nil, fmt.Errorf("%w: delayed event: %v", core.ErrUndecodable, err)
	}
	e.ID += "@" + formatTime(l.at)
	return event.AppendEvent(nil, &e), nil
}
