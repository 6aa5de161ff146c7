package blobs

import (
	"bytes"
	"encoding/binary"
	"iter"
	"time"

	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// The first bytes of keys.
const (
	kindBlob   = "b"
	kindUpload = "u"
	kindChunk  = "c"
	kindAge    = "o"
	kindRun    = "r"
	kindHolder = "h"
	kindClaim  = "n"
	kindTotals = "t"
)

const rowVersion = 1

// DefaultQuota is the quota of a cluster in which nobody has set one, in bytes.
const DefaultQuota = 10 << 30

// table reads the machine's rows. A *core.Tx is one.
type table interface {
	Get(key []byte) ([]byte, error)
	Scan(lo, hi []byte, reverse bool) *store.Iterator
}

// entry is a blob or an upload.
type entry struct {
	key      string         // of the row
	number   uint64         // names the rows of the chunks
	floor    event.Position // no chunk lies before it
	size     int64          // of the chunks
	reserved int64          // the announced size of an upload
	stamp    int64          // when the blob was finished, or the upload was last written
	typ      string
	lifetime
	timer timers.Timer // ends a blob's TTL, or an idle upload; zero if there is none
}

// lifetime says when a blob is deleted. The zero value means: when a caller deletes it. Repeated puts may give a blob
// both a TTL and several runs, and it lives until all have ended. Then withRun is one of these runs.
type lifetime struct {
	ttl     time.Duration
	withRun string
}

func uploadKey(u blob.Upload) string { return kindUpload + u.Name + "/" + u.Key }

func chunkKey(number uint64, index int) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64([]byte(kindChunk), number), uint32(index))
}

func runPrefix(id string) string { return kindRun + id + "\x00" }

func (e *entry) holderPrefix() string {
	return string(binary.BigEndian.AppendUint64([]byte(kindHolder), e.number))
}

func (e *entry) ageKey() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte(kindAge), uint64(e.floor)), e.number)
}

func (e *entry) isBlob() bool { return e.key[:1] == kindBlob }

// id returns a blob's id.
func (e *entry) id() string { return e.key[1:] }

func (e *entry) info() blob.Info {
	info := blob.Info{Blob: blob.Blob{ID: e.id(), Size: e.size, Type: e.typ}, Created: time.Unix(0, e.stamp).UTC(), WithRun: e.withRun}
	if e.ttl != 0 {
		info.Expires = time.Unix(0, e.timer.Due).UTC()
	}
	return info
}

func (e *entry) encode() []byte {
	row := appendNumbers([]byte{rowVersion}, int64(e.number), int64(e.floor), e.size, e.reserved, e.stamp, int64(e.ttl), e.timer.Due, int64(e.timer.Number))
	return wire.AppendText(wire.AppendText(row, e.typ), e.withRun)
}

func appendNumbers(row []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		row = binary.AppendUvarint(row, uint64(n))
	}
	return row
}

// readEntry returns nil if there is no such row.
func readEntry(t table, key string) (*entry, error) {
	row, err := t.Get([]byte(key))
	if row == nil || err != nil {
		return nil, err
	}
	return parseEntry(key, row)
}

func parseEntry(key string, row []byte) (*entry, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	e := &entry{key: key}
	e.number = r.Uvarint()
	e.floor = event.Position(r.Uvarint())
	e.size = int64(r.Uvarint())
	e.reserved = int64(r.Uvarint())
	e.stamp = int64(r.Uvarint())
	e.ttl = time.Duration(r.Uvarint())
	e.timer.Due = int64(r.Uvarint())
	e.timer.Number = r.Uvarint()
	e.typ = string(r.Text())
	e.withRun = string(r.Text())
	return e, r.Done(store.ErrCorrupt, "row of a blob")
}

// chunk is the place of a part of a blob.
type chunk struct {
	index    int
	position event.Position
	size     int64
}

// records yields the position of each record of the chunk, with the record's offset in the blob.
func (c chunk) records() iter.Seq2[event.Position, int64] {
	return func(yield func(event.Position, int64) bool) {
		for p, at := c.position, int64(0); at < c.size; p, at = p+1, at+log.BlobRecordBytes {
			if !yield(p, int64(c.index)*blob.ChunkBytes+at) {
				return
			}
		}
	}
}

// readChunks returns the chunks of an entry whose indexes lie in [from, to).
func readChunks(t table, e *entry, from, to int) (chunks []chunk, err error) {
	it := t.Scan(chunkKey(e.number, from), chunkKey(e.number, to), false)
	defer it.Close()
	for it.Next() {
		key, r := it.Key(), wire.ReadRow(it.Value())
		index := int(binary.BigEndian.Uint32(key[len(key)-4:]))
		chunks = append(chunks, chunk{index, event.Position(r.Uvarint()), int64(r.Uvarint())})
		if err := r.Done(store.ErrCorrupt, "row of a blob's chunk"); err != nil {
			return nil, err
		}
	}
	return chunks, it.Err()
}

// keysUnder returns up to limit keys with the prefix that sort after the given key.
func keysUnder(t table, prefix, after string, limit int) (keys []string, err error) {
	it := t.Scan([]byte(max(prefix, after+"\x00")), nil, false)
	defer it.Close()
	for len(keys) < limit && it.Next() && bytes.HasPrefix(it.Key(), []byte(prefix)) {
		keys = append(keys, string(it.Key()))
	}
	return keys, it.Err()
}

// totals sums up all entries.
type totals struct {
	blob.Usage
	lasting int64 // entries without a lifetime
}

// count adds an entry with the sign 1, or subtracts it with the sign -1.
func (t *totals) count(e *entry, sign int64) {
	t.Bytes += sign * max(e.size, e.reserved)
	if e.isBlob() {
		t.Blobs += sign
	} else {
		t.Uploads += sign
	}
	if e.lifetime == (lifetime{}) {
		t.lasting += sign
	}
}

func (t *totals) encode() []byte {
	return appendNumbers([]byte{rowVersion}, t.Quota, t.Bytes, t.Blobs, t.Uploads, t.lasting)
}

func readTotals(from table) (t totals, err error) {
	row, err := from.Get([]byte(kindTotals))
	if row == nil || err != nil {
		t.Quota = DefaultQuota
		return t, err
	}
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	for _, field := range []*int64{&t.Quota, &t.Bytes, &t.Blobs, &t.Uploads, &t.lasting} {
		*field = int64(r.Uvarint())
	}
	return t, r.Done(store.ErrCorrupt, "totals of blobs")
}
