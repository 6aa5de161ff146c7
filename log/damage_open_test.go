package log

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/store"
)

// indexed is an open journal with a stream for each record. The posting lists of its first segment
// fill several pages.
type indexed struct {
	*testing.T
	*Journal
	node *node
	file *os.File // the first segment
}

const indexedStreams = 160

func indexedStream(i int) string { return fmt.Sprintf("s%03d/%s", i, strings.Repeat("x", 200)) }

// newIndexed returns a journal whose first segment is active, with two runs.
func newIndexed(t *testing.T) *indexed {
	dir := t.TempDir()
	x := &indexed{T: t, Journal: mustOpen(t, dir, Mark{}, Config{RunBytes: 1}), node: newNode(0)}
	for i := range indexedStreams {
		x.Append(x.node.records(1, spec{stream: indexedStream(i)}), x.node.mark)
		if (i+1)%(indexedStreams/2) == 0 {
			mustFlush(t, x.Journal)
		}
	}
	x.openFile()
	return x
}

func (x *indexed) openFile() {
	file, err := os.OpenFile(filepath.Join(x.dir, segmentName(1)), os.O_RDWR, 0)
	if err != nil {
		x.Fatal(err)
	}
	x.Cleanup(func() { _ = file.Close() })
	x.file = file
}

// roll completes the first segment. Sealing it then takes several pieces.
func (x *indexed) roll() error {
	x.sealRows, x.node.segmentBytes = indexedStreams/3, 1
	x.Append(x.node.records(1, spec{stream: "other", typ: "other"}), x.node.mark)
	return x.Flush(x.node.mark.Last)
}

func (x *indexed) seal() {
	if err := x.roll(); err != nil {
		x.Fatal(err)
	}
	mustFlush(x.T, x.Journal)
}

func (x *indexed) pack() {
	x.seal()
	if packed, err := x.Pack(x.Context(), x.node.mark, nil); err != nil || !packed {
		x.Fatalf("pack: %t, %v", packed, err)
	}
	x.openFile()
}

// change XORs bytes of the file with a mask. A second call undoes that.
func (x *indexed) change(at int, mask ...byte) {
	b := make([]byte, len(mask))
	_, err := x.file.ReadAt(b, int64(at))
	for i := range b {
		b[i] ^= mask[i]
	}
	if _, writing := x.file.WriteAt(b, int64(at)); err != nil || writing != nil {
		x.Fatal(err, writing)
	}
}

// boltPlaces are places in a segment's file.
type boltPlaces struct {
	content   []byte
	pages     int
	structure []int // offsets in the meta pages, in the headers and outer elements of other pages, and in buckets' rows
	roots     []int // offsets of the page numbers in buckets' rows
	flags     []int // offsets of the flags that mark these rows as buckets
}

func (x *indexed) places() (p boltPlaces) {
	p.content, _ = readUsed(x.T, x.file.Name())
	u16 := func(at int) int { return int(binary.NativeEndian.Uint16(p.content[at:])) }
	u32 := func(at int) int { return int(binary.NativeEndian.Uint32(p.content[at:])) }
	add := func(from, bytes int) {
		for i := range bytes {
			p.structure = append(p.structure, from+i)
		}
	}
	size, meta := u32(24), 0
	if u32(size+64) > u32(64) {
		meta = size
	}
	p.pages = u32(meta + 56)
	add(meta, 80)
	for id := 2; id < p.pages; id++ {
		at := id * size
		if u32(at) != id {
			continue // overflow
		}
		add(at+8, 8+16)
		if count := u16(at + 10); count > 1 && u16(at+8) <= 2 {
			add(at+16*count, 16)
		}
	}
	directory := u32(meta+32) * size
	for i := range u16(directory + 10) {
		element := directory + 16 + 16*i
		key := element + u32(element+4)
		add(element, 16)
		add(key, u32(element+8)+min(u32(element+12), 48)) // with the start of an inline page
		p.flags = append(p.flags, element)
		p.roots = append(p.roots, key+u32(element+8))
	}
	return p
}

// requireRightOrCorrupt reads through the posting lists of every page, and reads all records.
func (x *indexed) requireRightOrCorrupt(what string) (noticed bool) {
	x.Helper()
	x.pool.sets = streamSets{} // or the prefix is read only once
	read := func(q Query, first, count int) {
		got, err := collectAll(x.Journal, q)
		switch {
		case errors.Is(err, store.ErrCorrupt):
			noticed = true
		case err != nil || len(got) != count || got[0].Position != event.Position(first):
			x.Fatalf("%s: stream %.4q, prefix %q, type %q: got %v, %v", what, q.Stream, q.StreamPrefix, q.TypePrefix, positions(got), err)
		}
	}
	for i := 0; i < indexedStreams; i += 8 {
		read(Query{Stream: indexedStream(i + 7)}, i+8, 1)
	}
	read(Query{StreamPrefix: "s"}, 1, indexedStreams)
	read(Query{TypePrefix: "t", Reverse: true}, indexedStreams, indexedStreams)
	return noticed
}

func eachKindOfSegment(t *testing.T, test func(x *indexed)) {
	for name, prepare := range map[string]func(*indexed){"active": func(*indexed) {}, "sealed": (*indexed).seal, "packed": (*indexed).pack} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := newIndexed(t)
			prepare(x)
			if x.requireRightOrCorrupt("intact") {
				t.Fatal("the intact file reads as damaged")
			}
			test(x)
		})
	}
}

// soakOr returns few, or all under EDRI_SOAK.
func soakOr(few, all int) int {
	if os.Getenv("EDRI_SOAK") != "" {
		return all
	}
	return few
}

func TestNoBitThatFlipsInAnOpenSegmentHidesARecord(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	eachKindOfSegment(t, func(x *indexed) {
		structure, noticed := x.places().structure, 0
		bits := rand.New(rand.NewPCG(1, 1)).Perm(8 * len(structure))
		for _, bit := range bits[:soakOr(600, len(bits))] {
			at, mask := structure[bit/8], byte(1)<<(bit%8)
			x.change(at, mask)
			if x.requireRightOrCorrupt(fmt.Sprintf("offset %d, mask %#x", at, mask)) {
				noticed++
			}
			x.change(at, mask)
		}
		if noticed < 60 {
			x.Errorf("only %d flips were noticed", noticed)
		}
	})
}

// Every page has intact rows, but only one is the root of a whole bucket.
func TestABucketThatPointsToAnotherPageHidesNoRecord(t *testing.T) {
	t.Parallel()
	eachKindOfSegment(t, func(x *indexed) {
		p := x.places()
		for _, at := range p.roots {
			for id := range uint64(p.pages) {
				mask := binary.NativeEndian.AppendUint64(nil, binary.NativeEndian.Uint64(p.content[at:])^id)
				x.change(at, mask...)
				x.requireRightOrCorrupt(fmt.Sprintf("the bucket at %d points to page %d", at, id))
				x.change(at, mask...)
			}
		}
	})
}

func TestSealingReportsABucketWithoutItsFlagAsDamage(t *testing.T) {
	t.Parallel()
	x := newIndexed(t)
	if err := x.roll(); err != nil {
		t.Fatal(err)
	}
	x.change(x.places().flags[0], 1)
	if _, err := x.Settle(); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
}

func TestSealingAndPackingDoNotMakeDamageLookSound(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rng := rand.New(rand.NewPCG(2, 2))
	for i := range soakOr(40, 10_000) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			x := newIndexed(t)
			sealSome := func() error { _, err := x.SealSome(); return err }
			steps := []func() error{x.roll, sealSome, sealSome, func() error { _, err := x.Settle(); return err },
				func() error { _, err := x.Pack(t.Context(), x.node.mark, nil); return err }}
			what := ""
			for n, step := range steps {
				if n == i%len(steps) {
					structure := x.places().structure
					at, mask := structure[rng.IntN(len(structure))], byte(1)<<rng.IntN(8)
					what = fmt.Sprintf("offset %d, mask %#x, before step %d", at, mask, n)
					x.change(at, mask)
				}
				if err := step(); errors.Is(err, store.ErrCorrupt) {
					break
				} else if err != nil {
					t.Fatalf("%s: got %v, want ErrCorrupt", what, err)
				}
			}
			x.requireRightOrCorrupt(what)
		})
	}
}
