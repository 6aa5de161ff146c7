package dedup

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
)

// These constants pace the deletion of event hashes that are too old for duplicate detection. A deletion runs once per
// trimEvents appended events. One Raft entry deletes at most trimRows rows of hashes.
const (
	trimEvents = 1024
	trimRows   = 4096
)

// Load builds an index of the given size from the stored hashes of recent events. It fails if the hashes of any such
// event are missing. If inHeap is false, the caller must close the index to free its memory.
func Load(table rows.Table, m *rows.Meta, size uint64, inHeap bool) (*Index, error) {
	x := &Index{table: table}
	x.window.inHeap, x.window.read = inHeap, x.fingerprintAt
	if err := x.load(m, size); err != nil {
		x.Close()
		return nil, err
	}
	return x, nil
}

func (x *Index) load(m *rows.Meta, size uint64) error {
	x.window.reset(size, m.Floor)
	x.window.reindex(x.window.indexFor(uint64(m.Mark.Last) + 1 - m.Floor))
	next, last := m.Trimmed, uint64(m.Mark.Last)
	it := x.table.Scan(nil, nil, false)
	defer it.Close()
	for it.Next() {
		key, value := it.Key(), it.Value()
		if len(key) != 8 || rows.Uint64(key) != next || len(value) == 0 || len(value)%codec.FingerprintBytes != 0 {
			return fmt.Errorf("%w: fingerprints at key %x, want %d", rows.ErrCorrupt, key, next)
		}
		for ; len(value) > 0; value = value[codec.FingerprintBytes:] {
			if next >= m.Floor {
				f := event.ParseFingerprint(value)
				earlier, _, err := x.window.find(codec.IDOf(&f))
				if err != nil {
					return err
				}
				x.window.add(&f, earlier)
			}
			next++
		}
	}
	if err := it.Err(); err != nil {
		return fmt.Errorf("read fingerprints: %w", err)
	}
	if next != last+1 {
		return fmt.Errorf("%w: fingerprints end at %d, the journal at %d", rows.ErrCorrupt, next-1, last)
	}
	return nil
}

// EndEntry stores the hashes that detect duplicates (fingerprints), in one row for all events of
// the current Raft entry. Periodically it deletes the rows that are too old for duplicate detection. Every
// node does both at the same entry.
func (x *Index) EndEntry(m *rows.Meta) error {
	if len(x.fingerprints) == 0 {
		return nil
	}
	first, last := uint64(x.entryFirst), uint64(m.Mark.Last)
	x.table.PutUnhashed(rows.BE8(first), x.fingerprints)
	if (first-1)/trimEvents == last/trimEvents {
		return nil
	}
	return x.trim(m)
}

// trim deletes the rows of event hashes in which all events are too old for duplicate detection.
func (x *Index) trim(m *rows.Meta) error {
	// Duplicate detection covers the positions from x.window.floor on. Keep the last row that begins at or below that
	// position, because the row may also cover later events.
	var keys [][]byte
	it := x.table.Scan(rows.BE8(m.Trimmed), rows.BE8(x.window.floor+1), false)
	for len(keys) <= trimRows && it.Next() {
		keys = append(keys, append([]byte(nil), it.Key()...))
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return fmt.Errorf("trim fingerprints: %w", err)
	}
	for i := range max(len(keys)-1, 0) {
		x.table.DeleteUnhashed(keys[i])
		m.Trimmed = rows.Uint64(keys[i+1])
	}
	return nil
}

// fingerprintRow caches one stored row of fingerprints, which are the hashes that detect duplicate events. The cache
// helps because duplicates often arrive in the same order as the original events.
type fingerprintRow struct {
	first uint64 // position of the row's first event
	value []byte // a copy of the row, which has the hashes of consecutive events
}

// fingerprintAt reads the stored hashes of the event at a position. The event must be recent enough for
// duplicate detection.
func (x *Index) fingerprintAt(position uint64) (event.Fingerprint, error) {
	if f, found := fingerprintIn(x.fingerprints, uint64(x.entryFirst), position); found {
		return f, nil
	}
	if f, found := fingerprintIn(x.cachedRow.value, x.cachedRow.first, position); found {
		return f, nil
	}
	it := x.table.Scan(nil, rows.BE8(position+1), true)
	defer it.Close()
	if it.Next() && len(it.Key()) == 8 {
		x.cachedRow = fingerprintRow{rows.Uint64(it.Key()), append(x.cachedRow.value[:0], it.Value()...)}
		if f, found := fingerprintIn(x.cachedRow.value, x.cachedRow.first, position); found {
			return f, nil
		}
	}
	if err := it.Err(); err != nil {
		return event.Fingerprint{}, fmt.Errorf("read fingerprints: %w", err)
	}
	return event.Fingerprint{}, fmt.Errorf("%w: no fingerprint of the event at %d", rows.ErrCorrupt, position)
}

// fingerprintIn picks one event's hashes out of a list that covers consecutive events. It takes the position at which
// the list begins (first), and the position of the wanted event.
func fingerprintIn(list []byte, first, position uint64) (event.Fingerprint, bool) {
	if position < first || position-first >= uint64(len(list)/codec.FingerprintBytes) {
		return event.Fingerprint{}, false
	}
	return event.ParseFingerprint(list[(position-first)*codec.FingerprintBytes:]), true
}
