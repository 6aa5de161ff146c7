package dedup

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// contentsAhead is the number of events whose hashes Contents reads and caches at a time.
const contentsAhead = 256

// Contents looks up the content hashes of stored events. The hashes of recent events are already stored for duplicate
// detection, so their data need not be hashed again. The zero Contents is ready for use by one goroutine.
type Contents struct{ ahead fingerprintRow }

// Of returns the content hash of the event at position p, whose header is h. The result equals h.Fingerprint().Content.
func (c *Contents) Of(state *store.View, table store.Table, p event.Position, h *event.Header) ([8]byte, error) {
	position := uint64(p)
	if f, found := fingerprintIn(c.ahead.value, c.ahead.first, position); found {
		return f.Content, nil
	}
	it := state.Scan(table, nil, rows.BE8(position+1), true)
	defer it.Close()
	if it.Next() && len(it.Key()) == 8 {
		first := rows.Uint64(it.Key())
		if f, found := fingerprintIn(it.Value(), first, position); found {
			rest := it.Value()[(position-first)*codec.FingerprintBytes:]
			c.ahead = fingerprintRow{position, append(c.ahead.value[:0], rest[:min(len(rest), contentsAhead*codec.FingerprintBytes)]...)}
			return f.Content, nil
		}
	}
	if err := it.Err(); err != nil {
		return [8]byte{}, fmt.Errorf("read fingerprints: %w", err)
	}
	return h.Fingerprint().Content, nil
}
