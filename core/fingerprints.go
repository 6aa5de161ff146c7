package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
)

// fingerprintRow caches one stored row of fingerprints, which are the hashes that detect duplicate events. The cache
// helps because duplicates often arrive in the same order as the original events.
type fingerprintRow struct {
	first uint64 // position of the row's first event
	value []byte // a copy of the row, which has the hashes of consecutive events
}

// fingerprintAt reads the stored hashes of the event at a position. The event must be recent enough for
// duplicate detection.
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

// fingerprintIn picks one event's hashes out of a list that covers consecutive events. It takes the position at which
// the list begins (first), and the position of the wanted event.
func fingerprintIn(list []byte, first, position uint64) (event.Fingerprint, bool) {
	if position < first || position-first >= uint64(len(list)/fingerprintBytes) {
		return event.Fingerprint{}, false
	}
	return event.ParseFingerprint(list[(position-first)*fingerprintBytes:]), true
}
