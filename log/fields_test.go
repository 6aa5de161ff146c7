package log

import (
	"encoding/binary"
	"errors"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/store"
)

// field returns a field of a record as later versions may write it.
func field(tag uint64, value string) []byte {
	b := binary.AppendUvarint(nil, tag)
	return append(binary.AppendUvarint(b, uint64(len(value))), value...)
}

// withFields returns a record that is encoded like r with fields: they stand where a stream
// would, behind a revision of 0.
func withFields(r Record, fields []byte) Record {
	b := binary.AppendUvarint(nil, uint64(r.Revision))
	b = append(binary.AppendUvarint(b, uint64(len(r.Stream))), r.Stream...)
	r.Revision, r.Stream, r.Event = 0, string(fields), append(b, r.Event...)
	return r
}

// writeFields makes a journal whose active segment has records with fields.
func writeFields(t *testing.T, dir string, records []Record, fields []byte, segmentBytes int64) (mark Mark) {
	t.Helper()
	s := newSegment(dir, 1, newPool(1), nil)
	if err := errors.Join(s.create(), s.openWritable(0)); err != nil {
		t.Fatal(err)
	}
	var lists runBuilder
	lists.begin(1)
	h := header{first: 1, fields: true}
	err := s.update(func(tx *bbolt.Tx) error {
		w := chunkWriter{put: tx.Bucket(bucketRecords).Put}
		for _, r := range records {
			lists.add(&r)
			r = withFields(r, fields)
			mark.Add(&r, segmentBytes)
			h.add([]Record{r})
			if err := w.add(&r); err != nil {
				return err
			}
		}
		if err := w.flush(); err != nil {
			return err
		}
		h.digest, h.indexed, h.indexedBytes = w.digest, h.last, h.bytes
		_, err := lists.write(tx, nil)
		return errors.Join(err, writeHeader(tx, &h))
	})
	if err := errors.Join(err, s.close()); err != nil {
		t.Fatal(err)
	}
	return mark
}

// Later versions put what a server knows of an event beside its bytes. This one passes over it,
// in a segment that it writes to, seals and packs.
func TestFieldsThatMayBePassedOverAre(t *testing.T) {
	t.Parallel()
	const segmentBytes = 20_000
	dir, n := t.TempDir(), newNode(segmentBytes)
	all := n.records(100, spec{stream: "s", correlation: "c", data: 50})
	n.mark = writeFields(t, dir, all, append(field(126, "later"), field(300, "")...), segmentBytes)
	j := mustOpen(t, dir, n.mark, Config{})
	read := func(when string) {
		t.Helper()
		for _, q := range []Query{{}, {Stream: "s"}, {Correlation: "c", Types: []string{"typ"}}} {
			requireSame(t, mustCollect(t, j, q), all)
		}
		if _, err := CheckSegmentFile(t.Context(), filepath.Join(dir, segmentName(1))); err != nil {
			t.Errorf("%s: %v", when, err)
		}
	}
	read("active")
	for len(j.Segments()) < 3 {
		more := n.records(50, spec{stream: "s", correlation: "c", data: 50})
		all = append(all, more...)
		j.Append(more, n.mark)
		mustFlush(t, j)
	}
	read("sealed")
	if packed := packAll(t, j, n.mark); packed != 2 {
		t.Fatalf("%d segments are packed, want 2", packed)
	}
	read("packed")
	if found := scrubAll(t, j, nil); found != nil {
		t.Errorf("scrub: %v", found)
	}
	for i, s := range j.current.Load().segments {
		if s.header.fields != (i == 0) {
			t.Errorf("segment %d says of fields: %t", s.first, s.header.fields)
		}
	}
}

// Of a record whose meaning a later version has changed this one would make something else: it
// refuses it, and does not take it for damage.
func TestFieldsThatMustBeKnownAreRefused(t *testing.T) {
	t.Parallel()
	dir, n := t.TempDir(), newNode(0)
	mark := writeFields(t, dir, n.records(10, spec{stream: "s"}), field(3, "changed"), 0)
	j := mustOpen(t, dir, mark, Config{})
	_, read := collectAll(j, Query{Stream: "s"})
	_, get := j.View().Get(3)
	_, check := CheckSegmentFile(t.Context(), filepath.Join(dir, segmentName(1)))
	for name, err := range map[string]error{"read": read, "get": get, "check": check} {
		if !errors.Is(err, store.ErrFormat) || errors.Is(err, store.ErrCorrupt) {
			t.Errorf("%s: got %v, want ErrFormat", name, err)
		}
	}
}

// Versions that know plain files alone read all that is neither packed nor has fields.
func TestAFileSaysTheOldestVersionThatReadsIt(t *testing.T) {
	t.Parallel()
	for want, headers := range map[uint32][]header{
		1: {{first: 1}, {first: 1, sealed: true}},
		2: {{first: 1, sealed: true, packed: true}, {first: 1, fields: true}, {first: 1, fields: true, sealed: true, packed: true},
			{first: 1, sealed: true, packed: true, bytes: 9, erased: 5}},
	} {
		for _, h := range headers {
			b := h.append(nil)
			if got := binary.LittleEndian.Uint32(b); got != want {
				t.Errorf("%+v has version %d, want %d", h, got, want)
			}
			if got, err := parseHeader(b); err != nil || got != h {
				t.Errorf("got %+v, %v; want %+v", got, err, h)
			}
		}
	}
}
