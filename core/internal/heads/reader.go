package heads

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// Reader reads streams from a snapshot of the state.
type Reader struct {
	state   *store.View
	streams store.Table
}

// NewReader returns a reader of the given snapshot.
func NewReader(state *store.View, t *rows.Tables) Reader { return Reader{state, t.Streams} }

// StreamHead is a stream and its last event.
type StreamHead struct {
	Name     string
	Revision event.Revision
	Position event.Position
}

// Streams returns one page of the streams whose names have a prefix, in byte order. The page starts after the given
// name, and the limit is its maximum size. The boolean result reports whether further streams match.
func (r *Reader) Streams(prefix, after string, limit int) (list []StreamHead, more bool, err error) {
	it := r.state.Scan(r.streams, rows.FirstAfter(prefix, after), rows.PrefixEnd(prefix), false)
	defer it.Close()
	for it.Next() {
		if len(list) >= limit {
			return list, true, nil
		}
		h := StreamHead{Name: string(it.Key())}
		if h.Revision, h.Position, _, err = decodeHead(it.Value()); err != nil {
			return nil, false, fmt.Errorf("read stream %q: %w", h.Name, err)
		}
		list = append(list, h)
	}
	if err := it.Err(); err != nil {
		return nil, false, fmt.Errorf("read streams: %w", err)
	}
	return list, false, nil
}

// Stream returns a stream, or *event.Error not_found.
func (r *Reader) Stream(name string) (StreamHead, error) {
	row, err := r.state.Get(r.streams, []byte(name))
	if err != nil {
		return StreamHead{}, fmt.Errorf("read stream %q: %w", name, err)
	}
	if row == nil {
		return StreamHead{}, event.Errorf(event.CodeNotFound, "stream %q does not exist", name)
	}
	h := StreamHead{Name: name}
	if h.Revision, h.Position, _, err = decodeHead(row); err != nil {
		return StreamHead{}, fmt.Errorf("read stream %q: %w", name, err)
	}
	return h, nil
}

// WasPurged reports whether somebody has purged events of a stream.
func (r *Reader) WasPurged(stream string) (bool, error) {
	row, err := r.state.Get(r.streams, []byte(stream))
	if row == nil || err != nil {
		return false, err
	}
	_, _, purged, err := decodeHead(row)
	return purged > 0, err
}
