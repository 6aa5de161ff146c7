package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestABranchThatLeadsToAnOutdatedCopyOfItsLeafIsDamage(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.db")
	db := openAt(t, path, nil)
	write := func(value string) (root, firstLeaf pageID) {
		for i := range 1000 {
			db.Begin().Put(0, fmt.Appendf(nil, "key-%d", i), []byte(value))
		}
		flush(t, db)
		pin, err := db.Pin()
		if err != nil {
			t.Fatal(err)
		}
		defer pin.Close()
		c := pin.file.cursor(0, nil)
		if err := c.first(); err != nil || len(c.stack) != 2 {
			t.Fatalf("got a tree of %d levels and %v, want 2 levels", len(c.stack), err)
		}
		return c.root.id, c.leaf().page.id
	}
	_, outdated := write("old")
	root, current := write("new")
	closeTest(t, db)

	db = openAt(t, path, nil)
	firstChild := int64(root)*int64(os.Getpagesize()) + pageHeader + elemSize - pageIDBytes
	defer flip(t, path, firstChild, byte(outdated^current))()
	v := db.View()
	defer v.Close()
	if got, err := v.Get(0, []byte("key-0")); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %q and %v, want ErrCorrupt", got, err)
	}
}
