package store

import (
	"bytes"
	"testing"
)

func TestAKeyThatWasAbsentIsFoundWhereItExists(t *testing.T) {
	t.Parallel()
	db := openTest(t)
	for _, size := range []int{1, 2, maxPlaceKey, maxPlaceKey + 1, maxPlaceKey + 2} {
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

// Each search follows each other one, and so meets each place that can be remembered.
func TestARememberedPlaceAnswersOnlyForItsOwnKeys(t *testing.T) {
	t.Parallel()
	db := openTest(t)
	keys := []string{"k", "k1", "k2", "k2\x00", "k3", "k4", "k5"}
	for _, rows := range []map[string]string{{"k2": "a", "k4": "b"}, {"k2": "c", "k3": "d"}, {}} {
		for _, key := range keys {
			db.Begin().Delete(0, []byte(key))
		}
		for key, value := range rows {
			db.Begin().Put(0, []byte(key), []byte(value))
		}
		flush(t, db)
		db.Publish()
		for _, first := range keys {
			for _, second := range keys {
				for _, key := range []string{first, second} {
					if got, err := db.Begin().Get(0, []byte(key)); err != nil || string(got) != rows[key] {
						t.Fatalf("%q and %q in %v: got %q, %v for %q", first, second, rows, got, err, key)
					}
				}
			}
		}
	}
}
