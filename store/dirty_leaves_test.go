package store

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

const numberedRows = 30_000

func numberedKey(i int) []byte { return fmt.Appendf(nil, "%08d", i) }

// fillNumbered makes a table with two levels of branches above its leaves.
func fillNumbered(t *testing.T, db *DB) {
	t.Helper()
	for i := range numberedRows {
		db.Begin().Put(0, numberedKey(i), make([]byte, 100))
	}
	flush(t, db)
	db.Publish()
}

// leafOf returns the leaf that a cursor finds for an existing row.
func leafOf(t *testing.T, db *DB, key []byte) page {
	t.Helper()
	c := db.apply.file.cursor(0, nil)
	if exact, err := c.seek(key); err != nil || !exact {
		t.Fatalf("seek %s: found %v, %v", key, exact, err)
	}
	return c.leaf().page
}

func TestBranchesAloneLeadToTheLeafOfEachRow(t *testing.T) {
	t.Parallel()
	db := openTest(t)
	fillNumbered(t, db)
	for i := range numberedRows {
		key := numberedKey(i)
		got, err := db.apply.findLeaf(0, key)
		want := leafOf(t, db, key).id
		if err != nil || got.id != want || string(key) < string(got.lo) || got.hi != nil && string(key) >= string(got.hi) {
			t.Fatalf("row %s: got page %d for [%s, %s), %v; want page %d", key, got.id, got.lo, got.hi, err, want)
		}
	}
}

func TestDirtyLeavesCountsLeavesAndNotRows(t *testing.T) {
	t.Parallel()
	db := openTest(t)
	fillNumbered(t, db)
	rng := rand.New(rand.NewPCG(1, 1))
	for _, c := range []struct {
		writes, among int
		deletes       bool
	}{{1000, numberedRows, false}, {20_000, numberedRows, false}, {20_000, 100, false}, {1000, numberedRows, true}} {
		leaves := map[pageID]bool{}
		for range c.writes {
			key := numberedKey(rng.IntN(c.among))
			leaves[leafOf(t, db, key).id] = true
			if c.deletes {
				db.Begin().Delete(0, key)
			} else {
				db.Begin().Put(0, key, make([]byte, 100))
			}
		}
		slack := len(leaves)/4 + writesPerSample
		if got := db.DirtyLeaves(); got < len(leaves)-slack || got > len(leaves)+slack {
			t.Errorf("%+v: got %d leaves, want about %d", c, got, len(leaves))
		}
		flush(t, db)
		db.Publish()
	}
}
