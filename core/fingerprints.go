package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
)

// fingerprintRow caches a row of the table fingerprints. The cache helps because duplicates often arrive in the same
// order as the original events.
type fingerprintRow struct {
	first uint64 // position of the row's first event
	value []byte // a copy of the row's fingerprints
}

// fingerprintAt reads the fingerprint of an event in the window.
func (c *State) fingerprintAt(position uint64) (event.Fingerprint, error) {
	if f, found := fingerprintIn(c.fingerprints, uint64(c.entryFirst), position); found {
		return f, nil
	}
	if f, found := fingerprintIn(c.cachedRow.value, c.cachedRow.first, position); found {
		return f, nil
	}
	it := c.tx.Scan(c.tables.fingerprints, nil, be8(position+1), true)
	defer it.Close()
	if it.Next() && len(it.Key()) == 8 {
		c.cachedRow = fingerprintRow{be64(it.Key()), append(c.cachedRow.value[:0], it.Value()...)}
		if f, found := fingerprintIn(c.cachedRow.value, c.cachedRow.first, position); found {
			return f, nil
		}
	}
	if err := it.Err(); err != nil {
		return event.Fingerprint{}, fmt.Errorf("read fingerprints: %w", err)
	}
	return event.Fingerprint{}, fmt.Errorf("%w: no fingerprint of the event at %d", errRow, position)
}

// fingerprintIn returns the fingerprint of the event at position. list holds the fingerprints of consecutive events,
// starting at position first.
func fingerprintIn(list []byte, first, position uint64) (event.Fingerprint, bool) {
	if position < first || position-first >= uint64(len(list)/fingerprintBytes) {
		return event.Fingerprint{}, false
	}
	return event.ParseFingerprint(list[(position-first)*fingerprintBytes:]), true
}
