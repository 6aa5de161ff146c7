package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// subtree is a page with the keys of all rows below it.
type subtree struct {
	id       pageID
	elements int
	keys     []string
}

// subtreesAt lists the pages at one level of the first table, whose root is at level 0.
func subtreesAt(t *testing.T, db *DB, level int) (pages []subtree) {
	t.Helper()
	pin, err := db.Pin()
	if err != nil {
		t.Fatal(err)
	}
	defer pin.Close()
	c := pin.file.cursor(0, nil)
	for err = c.first(); err == nil && c.valid(); err = c.next() {
		key, _, err := c.row()
		if err != nil || len(c.stack) != 3 {
			t.Fatalf("got a tree of %d levels and %v, want 3 levels", len(c.stack), err)
		}
		if p := c.stack[level].page; len(pages) == 0 || pages[len(pages)-1].id != p.id {
			pages = append(pages, subtree{id: p.id, elements: p.count()})
		}
		last := &pages[len(pages)-1]
		last.keys = append(last.keys, string(key))
	}
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

func TestAFlushDoesNotMergeADamagedPage(t *testing.T) {
	t.Parallel()
	const branches, leaves = 1, 2
	for name, tt := range map[string]struct{ level, shrunk, damaged, kept int }{
		"the leaf on the left":    {leaves, 2, 1, 2},
		"the leaf on the right":   {leaves, 0, 1, 2},
		"the branch on the left":  {branches, 2, 1, 40},
		"the branch on the right": {branches, 0, 1, 40},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "state.db")
			db := openAt(t, path, nil)
			for i := range 3000 {
				db.Begin().Put(0, fmt.Appendf(nil, "%0*d", os.Getpagesize()/64, i), []byte("value"))
			}
			flush(t, db)
			pages := subtreesAt(t, db, tt.level)
			damaged, keys := pages[tt.damaged], pages[tt.shrunk].keys
			for _, key := range keys[tt.kept : len(keys)-tt.kept] {
				db.Begin().Delete(0, []byte(key))
			}
			db.Publish()

			// The damaged page loses its last element.
			flip(t, path, int64(damaged.id)*int64(os.Getpagesize())+countOffset, byte(damaged.elements^(damaged.elements-1)))
			if err := db.Flush(db.Freeze()); !errors.Is(err, ErrCorrupt) {
				t.Errorf("the flush returned %v, want ErrCorrupt", err)
			}
		})
	}
}
