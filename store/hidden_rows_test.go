package store

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/edri-io/edri/internal/base/slow"
)

// deepFile is an open database whose first table has three levels of pages and rows of one size. The
// second table has rows that run on into further pages, and the third is inline.
type deepFile struct {
	*testing.T
	*DB
	want tables
}

func deepKey(i int) string { return fmt.Sprintf("%04d", i) + strings.Repeat("k", os.Getpagesize()/10) }

func newDeepFile(t *testing.T) *deepFile {
	db, err := Open(filepath.Join(t.TempDir(), "state.db"), testConfig(nil))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	d := &deepFile{t, db, newTables()}
	for round := range 2 { // the second leaves outdated copies of the pages
		for i := 0; i < 120; i += 2 {
			d.put(0, deepKey(i), strings.Repeat(fmt.Sprint(round), os.Getpagesize()/8-len(deepKey(i))-crcSize))
		}
		d.put(1, "b", strings.Repeat("v", largeRow))
		d.put(1, "d", "v")
		d.put(2, "a", "v")
		d.put(2, "c", "v")
		flush(t, db)
	}
	if depth := db.current.file.roots[0].depth; depth != 3 {
		t.Fatalf("the table has %d levels, want 3", depth)
	}
	return d
}

func (d *deepFile) put(t Table, key, value string) {
	d.want[t][key] = value
	d.Begin().Put(t, []byte(key), []byte(value))
}

// way returns the pages on the way to a row.
func (d *deepFile) way(t Table, key string) []frame {
	c := d.current.file.cursor(t, nil)
	if _, err := c.seek([]byte(key)); err != nil {
		d.Fatal(err)
	}
	return c.stack
}

// offset returns where bytes of the memory map lie in the file.
func (d *deepFile) offset(b []byte) int64 {
	return int64(uintptr(unsafe.Pointer(&b[0])) - uintptr(unsafe.Pointer(&d.current.file.pages.data[0])))
}

func (d *deepFile) keyOffset(t Table, key string) int64 {
	way := d.way(t, key)
	k, _, _, _, _ := way[len(way)-1].page.leafElem(way[len(way)-1].i)
	return d.offset(k)
}

// header returns the row of a table in the directory.
func (d *deepFile) header(t Table) (directory page, row []byte) {
	c := cursor{pages: &d.current.file.pages, root: directoryOf(d.current.file.tx)}
	_, err := c.seek([]byte(testTables[t]))
	if err == nil {
		_, row, err = c.row()
	}
	if err != nil {
		d.Fatal(err)
	}
	return c.leaf().page, row
}

// redirect changes the page number at the start of b.
func (d *deepFile) redirect(b []byte, to pageID) {
	for i, mask := range native.AppendUint64(nil, native.Uint64(b)^to) {
		flip(d.T, d.path, d.offset(b)+int64(i), mask)
	}
}

// structure returns the offsets of the headers, elements and first key bytes in each kind of page.
func (d *deepFile) structure() (offsets []int64) {
	file := d.current.file
	add := func(b []byte) {
		for i := range b {
			offsets = append(offsets, d.offset(b)+int64(i))
		}
	}
	directory, row := d.header(0)
	pages := map[pageID]page{directory.id: directory}
	for _, f := range slices.Concat(d.way(0, deepKey(0)), d.way(0, deepKey(118)), d.way(1, "b"), d.way(2, "a")) {
		pages[f.page.id] = f.page
	}
	for _, id := range slices.Sorted(maps.Keys(pages)) {
		p := pages[id]
		add(p.buf[:p.rowStart()])
		for i := range p.count() {
			key, _ := file.pages.key(p, i)
			add(key[:min(len(key), 4)])
		}
	}
	add(row)
	add(file.pages.data[:metaEnd])
	add(file.pages.data[file.pages.pageSize:][:metaEnd])
	add(file.pages.data[file.pages.free*file.pages.pageSize:][:pageHeader+pageIDBytes])
	return offsets
}

// requireRightOrCorrupt reads every row by itself, in whole scans, and in scans that end inside the table.
func (d *deepFile) requireRightOrCorrupt(what string) (noticed bool) {
	d.Helper()
	if err := d.failure(); err != nil {
		if !errors.Is(err, ErrCorrupt) {
			d.Errorf("%s: got %v, want ErrCorrupt", what, err)
		}
		return true
	}
	noticed = readOpen(d.T, what, d.DB, d.want).noticed > 0
	v := d.View()
	defer v.Close()
	for t, rows := range d.want {
		keys := slices.Sorted(maps.Keys(rows))
		for _, n := range []int{1, min(len(keys), 4)} {
			first, firstErr := scanAll(v.Scan(Table(t), nil, []byte(keys[n-1]+"\x00"), false))
			last, lastErr := scanAll(v.Scan(Table(t), []byte(keys[len(keys)-n]), nil, true))
			if firstErr == nil && len(first) != n || lastErr == nil && len(last) != n {
				d.Errorf("%s: table %d: scans of %d rows got %d and %d", what, t, n, len(first), len(last))
			}
		}
	}
	return noticed
}

// change flushes new rows between the old ones, and deletes some.
func (d *deepFile) change() {
	for _, i := range []int{1, 3, 117, 119} {
		d.put(0, deepKey(i), "new")
	}
	for _, i := range []int{4, 6, 8, 10} {
		delete(d.want[0], deepKey(i))
		d.Begin().Delete(0, []byte(deepKey(i)))
	}
	d.put(1, "c", "new")
	d.put(2, "b", "new")
	d.Publish()
	_ = d.Flush(d.Freeze()) // requireRightOrCorrupt looks at the failure
}

func TestNoFlippedBitHidesARow(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	d := newDeepFile(t)
	rnd := rand.New(rand.NewPCG(1, 1))
	noticed := 0
	for _, offset := range d.structure() {
		for _, bit := range rnd.Perm(8)[:campaign(1, 8)] {
			undo := flip(t, d.path, offset, 1<<bit)
			if d.requireRightOrCorrupt(fmt.Sprintf("offset %d, bit %d", offset, bit)) {
				noticed++
			}
			undo()
		}
		if t.Failed() {
			return
		}
	}
	if noticed < 250 {
		t.Errorf("only %d flips were noticed", noticed)
	}
}

func TestNoFlushAfterAFlippedBitHidesARow(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rnd := rand.New(rand.NewPCG(2, 2))
	for i := range campaign(100, 10_000) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			d := newDeepFile(t)
			offsets := d.structure()
			offset, bit := offsets[rnd.IntN(len(offsets))], rnd.IntN(8)
			flip(t, d.path, offset, 1<<bit)
			d.change()
			d.requireRightOrCorrupt(fmt.Sprintf("offset %d, bit %d", offset, bit))
		})
	}
}

// In each of these cases, all checksums on the reader's way still match.
func TestDamageThatLooksSoundIsNoticed(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(d *deepFile){
		"an element points to the next row": func(d *deepFile) {
			leaf := d.way(0, deepKey(0))[2].page
			at := leaf.buf[pageHeader+elemSize+4:]
			d.redirect(at, native.Uint64(native.AppendUint32(native.AppendUint32(nil, native.Uint32(at)+uint32(os.Getpagesize()/8)), native.Uint32(at[4:]))))
		},
		"a branch points to its grandchild": func(d *deepFile) {
			way := d.way(0, deepKey(0))
			d.redirect(way[0].page.buf[pageHeader+8:], way[2].page.id)
		},
		"a key passes the end of a scan": func(d *deepFile) { flip(t, d.path, d.keyOffset(2, "a"), 2) },
		"the key of a large row":         func(d *deepFile) { flip(t, d.path, d.keyOffset(1, "b"), 1) },
		"a new row comes beside a damaged key": func(d *deepFile) {
			flip(t, d.path, d.keyOffset(2, "a"), 2)
			d.change()
		},
		"a flush copies a table's header that points into the table": func(d *deepFile) {
			_, row := d.header(0)
			d.redirect(row, d.way(0, deepKey(0))[1].page.id)
			d.change()
		},
		"a flush begins at the older meta page": func(d *deepFile) {
			flip(t, d.path, int64(d.current.file.tx.ID()%2*os.Getpagesize()+metaEnd-1), 1)
			d.change()
		},
		"a flush frees the overflow that a page does not have": func(d *deepFile) {
			flip(t, d.path, d.offset(d.way(0, deepKey(0))[2].page.buf[12:]), 1)
			d.change()
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDeepFile(t)
			if d.requireRightOrCorrupt("before the damage") {
				t.Fatal("the intact file reads as damaged")
			}
			damage(d)
			if !d.requireRightOrCorrupt("after the damage") {
				t.Error("the damage was not noticed")
			}
		})
	}
}

func TestACountThatFallsDuringAScanHidesNoRow(t *testing.T) {
	t.Parallel()
	d := newDeepFile(t)
	v := d.View()
	defer v.Close()
	it := v.Scan(0, nil, nil, false)
	leaf := d.way(0, deepKey(0))[2].page
	flip(t, d.path, d.offset(leaf.buf[countOffset:]), byte(leaf.count()^1))
	if rows, err := scanAll(it); err == nil && len(rows) != len(d.want[0]) {
		t.Errorf("got %d rows, want %d", len(rows), len(d.want[0]))
	}
}
