package store

import (
	"bytes"
	"testing"
)

func TestAKeyThatWasAbsentIsFoundWhereItExists(t *testing.T) {
	t.Parallel()
	db := openTest(t)
	for size := 1; size <= maxAbsentKey+2; size++ {
		key := bytes.Repeat([]byte("k"), size)
		want := func(table Table, value string) {
			t.Helper()
			for range 2 {
				if got, err := db.Begin().Get(table, key); err != nil || string(got) != value {
					t.Fatalf("key of %d bytes in table %d: got %q, %v; want %q", size, table, got, err, value)
				}
			}
		}
		want(0, "")
		db.Begin().Put(0, key, []byte("v"))
		flush(t, db)
		db.Publish()
		want(0, "v")
		want(1, "")
		want(0, "v")
	}
}
