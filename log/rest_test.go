package log

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/store"
)

// The segments of a long history are checked after the start, or by their first reader.
func TestTheRestIsCheckedLater(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir := t.TempDir()
	n := newNode(64 << 10)
	j, err := Open(dir, Mark{}, Config{})
	if err != nil {
		t.Fatal(err)
	}
	want := n.records(2000, spec{data: 200})
	j.Append(want, n.mark)
	mustFlush(t, j)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	checked := func(j *Journal) (checked, sealed int) {
		for _, s := range j.current.Load().segments {
			if s.header.sealed {
				sealed++
			}
			if s.checked {
				checked++
			}
		}
		return checked, sealed
	}
	later := Config{checksFor: -1}
	j = mustOpen(t, dir, n.mark, later)
	if got, of := checked(j); got != 0 || of < 4 {
		t.Fatalf("%d of %d segments are checked at the start", got, of)
	}
	if err := j.CheckRest(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, of := checked(j); got != of {
		t.Errorf("%d of %d segments are checked", got, of)
	}
	requireSame(t, mustCollect(t, j, Query{}), want)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}

	// Damage that the start does not see is met by the check, and by who reads there.
	path := filepath.Join(dir, filepath.Base(j.current.Load().segments[1].path))
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	flip := func(page int) { // it says that it is another page
		t.Helper()
		id := make([]byte, 1)
		if _, err := file.ReadAt(id, int64(page)*pageBytes); err != nil {
			t.Fatal(err)
		}
		id[0] ^= 1
		if _, err := file.WriteAt(id, int64(page)*pageBytes); err != nil {
			t.Fatal(err)
		}
	}
	met := 0
	for page := 2; page < 40; page++ {
		flip(page)
		j, err := Open(dir, n.mark, later)
		if err != nil {
			if !errors.Is(err, store.ErrCorrupt) {
				t.Errorf("page %d: %v", page, err)
			}
			flip(page) // it is on the way to the header
			continue
		}
		if err := j.CheckRest(t.Context()); errors.Is(err, store.ErrCorrupt) {
			met++
		} else if err != nil {
			t.Errorf("page %d: %v", page, err)
		}
		if err := j.Close(); err != nil {
			t.Error(err)
		}
		flip(page)
	}
	if met == 0 {
		t.Error("no damage is met by the check")
	}
	if err := os.Truncate(path, 5*pageBytes); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, n.mark, later); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("a file that is cut off: %v", err)
	}
}
