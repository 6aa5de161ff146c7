package log

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// The records with this stream and type hold the bytes of blobs. They are no events: Read and Get leave them out, and
// no rule or purge of a stream ends them. Users can append to the stream, but not with this type.
const (
	BlobStream    = "edri/blobs"
	BlobChunkType = "edri.blob.chunk"
)

// BlobRecordBytes is the most that one record holds of a blob: a fifth of a chunk. Each flush writes the last three or four
// rows of the journal again, because they share bbolt's last leaf. With whole chunks, that would add a third to a blob's
// writes. Two such records nearly fill the 26 pages of their leaf.
const BlobRecordBytes = 256<<10/5 + 1

// IsBlobChunk reports whether the record holds a part of a blob.
func (r *Record) IsBlobChunk() bool {
	return r.Stream == BlobStream && string(event.ScanNames(r.Event).Type) == BlobChunkType
}

// BlobChunk returns the part of a blob at p. The bytes share nothing with the journal.
func (v *View) BlobChunk(p event.Position) ([]byte, error) {
	r, err := v.get(p)
	if err != nil {
		return nil, err
	}
	h, err := event.ScanHeader(r.Event)
	if err != nil || !r.IsBlobChunk() {
		return nil, fmt.Errorf("%w: position %d holds no part of a blob", store.ErrCorrupt, p)
	}
	return h.Data, nil
}

// errBlobChunk has the code of a purged event, since every reader can go on after that.
func errBlobChunk(p event.Position) error {
	e := event.Errorf(event.CodeCompacted, "position %d holds a part of a blob, and no event", p)
	e.First = p + 1
	return e
}

// skipBlobChunks returns a finder that yields the positions of another finder, without the run's chunks of blobs. A nil finder
// yields every position.
func (f *file) skipBlobChunks(kind byte, r run, find finder, reverse bool) (finder, error) {
	chunks, err := f.planRun(kind, r, &Query{Stream: BlobStream, Types: []string{BlobChunkType}, Reverse: reverse})
	if chunks == nil || err != nil {
		return find, err
	}
	return &difference{from: find, without: chunks, reverse: reverse}, nil
}
