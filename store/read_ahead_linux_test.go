package store

import (
	"os"
	"runtime"
	"testing"
	"time"

	"go.etcd.io/bbolt"
)

func TestAScanReadsAheadAndASearchDoesNot(t *testing.T) {
	if disk := os.Getenv("EDRI_TEST_DISK"); disk != "" { // make test keeps other tests' files in memory
		t.Setenv("TMPDIR", disk)
	}
	db := openTest(t)
	fillNumbered(t, db)
	const middle, scannedRows = numberedRows / 2, 3 * scannedBlocks * blockBytes / 100
	for name, direction := range map[string]int{"forward": 1, "backward": -1} {
		err := db.bolt.View(func(tx *bbolt.Tx) error {
			pages := NewBoltPages(tx)
			c := BoltBucket{&pages.pages, db.apply.file.cursor(0, nil).root}.Cursor()
			start := int(leafOf(t, db, numberedKey(middle)).id * pages.pages.pageSize)
			nextRegion := pages.pages.data[start+direction*regionBytes:]
			evict(t, db)
			if resident(nextRegion) {
				t.Skip("needs a temporary folder on a disk: set TMPDIR=/var/tmp")
			}
			_, _, err := c.Seek(numberedKey(middle))
			if resident(nextRegion) {
				t.Errorf("%s: a search has read ahead", name)
			}
			for i := 1; i < scannedRows && err == nil; i++ {
				_, _, err = c.Seek(numberedKey(middle + direction*i))
			}
			for deadline := time.Now().Add(10 * time.Second); !resident(nextRegion); runtime.Gosched() {
				if time.Now().After(deadline) {
					t.Fatalf("%s: the scan has not read ahead", name)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
