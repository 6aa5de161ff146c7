package store

import (
	"os"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// evict drops the file from memory.
func evict(t *testing.T, db *DB) {
	t.Helper()
	f, err := os.Open(db.path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := unix.Madvise(db.apply.file.pages.data, unix.MADV_DONTNEED); err != nil {
		t.Fatal(err)
	}
	if err := unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED); err != nil {
		t.Fatal(err)
	}
}

func TestAFileIsColdWhileItsLeavesComeFromTheDisk(t *testing.T) {
	if disk := os.Getenv("EDRI_TEST_DISK"); disk != "" { // make test keeps other tests' files in memory
		t.Setenv("TMPDIR", disk)
	}
	db := openTest(t)
	fillNumbered(t, db)
	tx, key := db.Begin(), numberedKey(numberedRows*9/10)
	leaf := leafOf(t, db, key).buf
	evict(t, db)
	if resident(leaf) {
		t.Skip("needs a temporary folder on a disk: set TMPDIR=/var/tmp")
	}
	for i := 0; !tx.Cold(); i += 20 {
		if _, err := tx.Get(0, numberedKey(i)); err != nil || i > numberedRows*2/3 {
			t.Fatalf("the file is not cold at row %d: %v", i, err)
		}
	}
	tx.Prefetch(0, key)
	for deadline := time.Now().Add(time.Minute); !resident(leaf); runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatal("Prefetch has not read the leaf")
		}
	}
	for range coldProbes {
		tx.Prefetch(0, key)
	}
	if tx.Cold() {
		t.Error("the file stays cold though its leaves are in memory")
	}
}
