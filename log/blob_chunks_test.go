package log

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// The test damages the chunks, so a reader that loads one fails. It spares the two outer chunks, because a reader
// begins to skip when it has met one.
func TestReadersSkipBlobsWithoutReadingThem(t *testing.T) {
	const doomed = "the bytes of a blob"
	dir, n, random := t.TempDir(), newNode(400_000), rand.New(rand.NewPCG(1, 2))
	cfg := Config{SegmentBytes: n.segmentBytes, RunBytes: 1}
	j := mustOpen(t, dir, Mark{}, cfg)
	add := func(stream, typ, data string) Record {
		r := Record{Position: n.mark.Last + 1, Revision: 1, Stream: stream}
		r.Event = event.AppendEvent(nil, &event.Event{ID: "id", Source: "src", Type: typ, Data: []byte(data)})
		n.mark.Add(&r, n.segmentBytes)
		j.Append([]Record{r}, n.mark)
		return r
	}
	padding := string(make([]byte, maxChunkBytes))
	add(BlobStream, BlobChunkType, padding)
	var events []Record
	for i := range 300 {
		switch random.IntN(4) {
		case 0:
			events = append(events, add("orders", "edri.other", ""))
		case 1:
			events = append(events, add(BlobStream, "a.user.event", ""))
		default:
			add(BlobStream, BlobChunkType, doomed+padding)
		}
		if i%20 == 0 {
			mustFlush(t, j)
		}
	}
	add(BlobStream, BlobChunkType, padding)
	mustFlush(t, j)
	for _, name := range segmentFiles(t, dir) {
		spoil(t, filepath.Join(dir, name), doomed)
	}

	if _, err := collectAll(j, Query{WithBlobChunks: true}); !errors.Is(err, store.ErrCorrupt) {
		t.Fatalf("a read of the chunks: %v, want ErrCorrupt", err)
	}
	for _, q := range []Query{{}, {Stream: BlobStream}, {TypePrefix: "edri."}, {Source: "src", StreamPrefix: "edri/"}} {
		want := slices.DeleteFunc(slices.Clone(events), func(r Record) bool { return !q.Matches(r) })
		requireSame(t, mustCollect(t, j, q), want)
		q.Reverse = true
		slices.Reverse(want)
		requireSame(t, mustCollect(t, j, q), want)
	}
}

// spoil overwrites each occurrence of a text in a file that may be mapped.
func spoil(t *testing.T, path, text string) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Write(bytes.ReplaceAll(content, []byte(text), make([]byte, len(text))))
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
}
