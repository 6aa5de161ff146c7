package archived

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// Reader reads the archive's rows from a snapshot of the state.
type Reader struct {
	state *store.View
	meta  store.Table
}

// NewReader returns a reader of the given snapshot.
func NewReader(state *store.View, t *rows.Tables) Reader { return Reader{state, t.Meta} }

// Read returns the replicated state of the archive. It takes the value of the setting archive_keep, or 0.
func Read(r *Reader, keep time.Duration) (Archive, error) {
	row, err := r.state.Get(r.meta, []byte(ownerKey))
	if err != nil {
		return Archive{}, fmt.Errorf("read the archive's owner: %w", err)
	}
	a := Archive{Keep: cmp.Or(keep, defaultKeep)}
	if len(row)%len(a.Owner) != 0 {
		return Archive{}, fmt.Errorf("%w: the archive's owner: %x", rows.ErrCorrupt, row)
	}
	for epoch := range slices.Chunk(row[copy(a.Owner[:], row):], len(a.Owner)) {
		a.Earlier = append(a.Earlier, event.Epoch(epoch))
	}
	return a, nil
}

// ArchivedSegments describes the journal files (segments) that are in the archive, oldest first.
func (r *Reader) ArchivedSegments() ([]Segment, error) {
	it := r.state.Scan(r.meta, []byte(segmentKeys), rows.PrefixEnd(segmentKeys), false)
	defer it.Close()
	var segments []Segment
	for it.Next() {
		s, err := decodeSegment(it.Value())
		if err != nil {
			return nil, err
		}
		segments = append(segments, s)
	}
	return segments, it.Err()
}

// ArchiveNote returns the value that a leader stored under a name with EncodeNoteOp, or nil.
func (r *Reader) ArchiveNote(name string) ([]byte, error) {
	note, err := r.state.Get(r.meta, []byte(noteKeys+name))
	return bytes.Clone(note), err
}
