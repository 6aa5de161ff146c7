package archive

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
)

var epoch = event.Epoch{1}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func TestOnlyAFileWithAllItsPiecesCounts(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	noise := must(io.ReadAll(io.LimitReader(rand.NewChaCha8([32]byte{}), PieceBytes+5)))
	spool := must(os.Create(filepath.Join(t.TempDir(), "spool")))
	defer spool.Close()
	for size, pieces := range map[int]int{PieceBytes: 1, PieceBytes + 5: 2} {
		store := must(objects.Open(t.TempDir(), objects.S3Config{}))
		w := NewWriter(ctx, store, NewName(Base, epoch, 7, 1), spool)
		must(w.Write(noise[:3]))
		must(w.Write(noise[3:size]))
		if catalogs := must(List(ctx, store)); len(catalogs) > 0 {
			t.Errorf("an unfinished file counts: %v", catalogs[0])
		}
		f := must(w.Finish())
		expectWhole := func() {
			t.Helper()
			c := must(ListEpoch(ctx, store, epoch))
			if !slices.Equal(c.Bases, []File{f}) || len(f.Objects()) != pieces || !bytes.Equal(must(io.ReadAll(NewReader(ctx, store, f))), noise[:size]) {
				t.Errorf("%d bytes do not come back from %v", size, c)
			}
		}
		expectWhole()
		check(store.Put(ctx, f.Objects()[0], bytes.NewReader(noise), 9))
		_, err := io.ReadAll(NewReader(ctx, store, f))
		if c := must(ListEpoch(ctx, store, epoch)); len(c.Bases) > 0 || len(c.Broken) != 1 || !errors.Is(err, ErrDamaged) {
			t.Errorf("a cut piece gives %v and %v", c, err)
		}
		check(Put(ctx, store, f, bytes.NewReader(noise)))
		expectWhole()
	}
}

func TestTheChecksumOfEntriesCoversEachByteAndTheName(t *testing.T) {
	t.Parallel()
	ctx, store := t.Context(), must(objects.Open(t.TempDir(), objects.S3Config{}))
	want := []Entry{{4, 1, CommandEntry, []byte("one")}, {5, 2, 1, []byte{}}}
	var w EntriesWriter
	var content bytes.Buffer
	check(errors.Join(w.Begin(&content, epoch, 2), w.Add(want[0]), w.Add(want[1])))
	if w.Add(Entry{Index: 7}) == nil {
		t.Error("the writer takes an entry after a gap")
	}
	f := must(w.Finish(End{State: StateHash{4, 99}}))
	check(Put(ctx, store, f, bytes.NewReader(content.Bytes())))
	check(CheckEntries(ctx, store, f))
	if got, hash, err := ReadEntries(ctx, store, f); !reflect.DeepEqual(got, want) || hash != (StateHash{4, 99}) {
		t.Errorf("got %v, %v, %v", got, hash, err)
	}
	for i := range content.Len() {
		changed := bytes.Clone(content.Bytes())
		changed[i]++
		if checkSum(f, bytes.NewReader(changed)) == nil || checkSum(File{f.Name, int64(i)}, bytes.NewReader(changed[:i])) == nil {
			t.Errorf("a change or a cut at byte %d passes", i)
		}
	}
	f.Epoch = event.Epoch{2}
	if checkSum(f, &content) == nil {
		t.Error("the object passes in another epoch")
	}
}

func TestSpansBeginAtBasesAndEndAtGaps(t *testing.T) {
	t.Parallel()
	file := func(first, last uint64) File { return File{Name: Name{First: first, Index: last}} }
	span := func(from, to uint64) Span { return Span{Point{Index: from}, Point{Index: to}} }
	c := Catalog{
		Bases:   []File{file(0, 3), file(0, 8), file(0, 15), file(0, 30)},
		Entries: []File{file(1, 5), file(7, 7), file(6, 10), file(12, 20), file(32, 40)},
	}
	if got, want := c.Spans(), []Span{span(3, 10), span(15, 20), span(30, 30)}; !slices.Equal(got, want) || c.End().Index != 40 {
		t.Errorf("got %v and the end %v, want %v and 40", got, c.End(), want)
	}
}

func TestForeignObjectsHaveNoName(t *testing.T) {
	t.Parallel()
	base, mark := NewName(Base, epoch, 1, 1).String(), NewName(Mark, epoch, 1, 1).String()
	for _, object := range []string{"notes.txt", base, base + ".bak", base + ".000001-5", base + ".000000-0", mark + ".000000", mark + "0", "old/" + mark} {
		if _, ok := ParseObject(object); ok {
			t.Errorf("%s is taken for an object of the archive", object)
		}
	}
}

func FuzzNames(f *testing.F) {
	for _, kind := range []Kind{Entries, Segment, Base, Mark} {
		f.Add(File{Name{Kind: kind}, 9}.Objects()[0])
	}
	f.Fuzz(func(t *testing.T, object string) {
		Catalogs([]objects.Object{{Name: object, Size: 9}})
		name, ok := ParseObject(object)
		if again, _ := ParseName(name.String()); ok && again != name {
			t.Errorf("got %v, want %v", again, name)
		}
	})
}

func FuzzEntries(f *testing.F) {
	f.Add([]byte{0, 1, 1, 'a', 1, 2, 0})
	f.Fuzz(func(t *testing.T, stream []byte) {
		if entries, err := decodeEntries(bytes.NewReader(stream), 4, 5); err == nil && len(entries) != 2 {
			t.Errorf("got %d entries, want 2", len(entries))
		}
	})
}

// A leader looks only at its epoch's folder, so it would raise no alarm about the other folders.
func TestAListSeesAFolderAsTheLeaderDoes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	check(os.Mkdir(filepath.Join(dir, "postgres"), 0))
	check(os.Symlink(t.TempDir(), filepath.Join(dir, epoch.String())))
	store := must(objects.OpenExisting(dir, objects.S3Config{}))
	check(PutMark(t.Context(), store, epoch, event.Epoch{2}, 1, 1))
	if catalogs, err := List(t.Context(), store); err != nil || len(catalogs) != 1 {
		t.Errorf("got %v, %v", catalogs, err)
	}
}
