package blobs

import (
	"cmp"
	"fmt"
	"iter"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/store"
)

// viewTable is the machine's table in a view.
type viewTable struct{ view *core.View }

func (t viewTable) Get(key []byte) ([]byte, error) { return t.view.Get(name, key) }

func (t viewTable) Scan(lo, hi []byte, reverse bool) *store.Iterator {
	return t.view.Scan(name, lo, hi, reverse)
}

// Read describes a blob, and returns up to length bytes from the offset on. The error for a missing blob is not_found.
func Read(v *core.View, id string, offset int64, length int) (blob.Info, []byte, error) {
	e, err := readEntry(viewTable{v}, kindBlob+id)
	if e == nil || err != nil {
		return blob.Info{}, nil, cmp.Or[error](err, event.Errorf(event.CodeNotFound, "there is no blob %s", id))
	}
	end := min(offset+int64(length), e.size)
	if end <= offset {
		return e.info(), nil, nil
	}
	chunks, err := readChunks(viewTable{v}, e, int(offset/blob.ChunkBytes), int((end-1)/blob.ChunkBytes)+1)
	if err != nil {
		return blob.Info{}, nil, err
	}
	data := make([]byte, 0, end-offset)
	for _, c := range chunks {
		for p, at := range c.records() {
			whole, err := v.Journal().BlobChunk(p)
			if err != nil {
				return blob.Info{}, nil, fmt.Errorf("read chunk %d of blob %s: %w", c.index, id, err)
			}
			within := func(offset int64) int64 { return min(max(offset-at, 0), int64(len(whole))) }
			data = append(data, whole[within(offset):within(end)]...)
		}
	}
	return e.info(), data, nil
}

// List returns up to limit blobs whose ids have the prefix and sort after the given id.
func List(v *core.View, prefix, after string, limit int) (list []blob.Info, more bool, err error) {
	keys, err := keysUnder(viewTable{v}, kindBlob+prefix, kindBlob+after, limit+1)
	if err != nil {
		return nil, false, err
	}
	for _, key := range keys[:min(len(keys), limit)] {
		e, err := readEntry(viewTable{v}, key)
		if err != nil {
			return nil, false, err
		}
		list = append(list, e.info())
	}
	return list, len(keys) > limit, nil
}

// Item is a blob or an upload.
type Item struct {
	ID       string // of an upload: its name, a slash and its key
	IsUpload bool
	Size     int64
	Claims   []Claim
}

// All yields every blob and upload.
func All(v *core.View) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		for _, kind := range []string{kindBlob, kindUpload} {
			it := v.Scan(name, []byte(kind), []byte{kind[0] + 1}, false)
			defer it.Close()
			for it.Next() {
				e, err := parseEntry(string(it.Key()), it.Value())
				item := Item{ID: e.id(), IsUpload: !e.isBlob(), Size: e.size}
				if err == nil {
					item.Claims, err = readClaims(viewTable{v}, e, math.MaxInt)
				}
				if !yield(item, err) {
					return
				}
			}
			if err := it.Err(); err != nil {
				yield(Item{}, err)
				return
			}
		}
	}
}

// UsageOf returns the quota and its use.
func UsageOf(v *core.View) (blob.Usage, error) {
	t, err := readTotals(viewTable{v})
	return t.Usage, err
}
