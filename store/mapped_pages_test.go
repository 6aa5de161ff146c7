package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"unsafe"
)

// countOffset is where a page's header has the number of its elements.
const countOffset = 10

func TestATableWhoseCountIsDamagedDoesNotReadAsEmpty(t *testing.T) {
	t.Parallel()
	for name, size := range map[string]int{"inline": 1, "on its own page": os.Getpagesize() / 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "state.db")
			db := openAt(t, path, nil)
			db.Begin().Put(0, []byte("key"), make([]byte, size))
			flush(t, db)
			file := db.current.file
			c := file.cursor(0, nil)
			if err := c.first(); err != nil {
				t.Fatal(err)
			}
			offset := uintptr(unsafe.Pointer(&c.leaf().page.buf[countOffset])) - uintptr(unsafe.Pointer(&file.pages.data[0]))
			defer flip(t, path, int64(offset), 1)()

			v := db.View()
			defer v.Close()
			if got, err := v.Get(0, []byte("key")); !errors.Is(err, ErrCorrupt) {
				t.Errorf("got %q and %v, want ErrCorrupt", got, err)
			}
		})
	}
}
