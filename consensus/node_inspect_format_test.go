package consensus_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"path/filepath"
	"testing"
	"testing/synctest"

	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/store"
)

// A node refuses a newer format, so Inspect must call it neither sound nor damaged.
func TestInspectRefusesANewerFormat(t *testing.T) {
	t.Parallel()
	table, newer := crc32.MakeTable(crc32.Castagnoli), []byte{99, 0, 0, 0}
	row := func(bucket, key string) []byte {
		seed := crc32.Checksum([]byte(bucket), table) ^ uint32(len(key))
		return binary.LittleEndian.AppendUint32(newer, crc32.Update(seed, table, append([]byte(key), newer...)))
	}
	for _, c := range []struct {
		files, bucket, key string
		value              []byte
		changed            string // a bucket before the version's, which gets a row that this version cannot read
	}{
		{"data-*/state.db", "~format", "version", row("~format", "version"), "meta"},
		{"data-*/journal/*.seg", "header", "segment", newer, "added"},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir, _ := inspectable(t, false)
			paths, err := filepath.Glob(filepath.Join(dir, c.files))
			if err != nil || len(paths) == 0 {
				t.Fatalf("%s: got %v, %v", c.files, paths, err)
			}
			db, err := bbolt.Open(paths[len(paths)-1], 0o600, nil)
			if err != nil {
				t.Fatal(err)
			}
			err = db.Update(func(tx *bbolt.Tx) error {
				changed, err := tx.CreateBucketIfNotExists([]byte(c.changed))
				if err != nil {
					return err
				}
				key, _ := changed.Cursor().First()
				if key == nil {
					key = []byte("new")
				}
				key = bytes.Clone(key)
				return errors.Join(changed.Put(key, row(c.changed, string(key))), tx.Bucket([]byte(c.bucket)).Put([]byte(c.key), c.value))
			})
			if err := errors.Join(err, db.Close()); err != nil {
				t.Fatal(err)
			}
			if _, err := consensus.Inspect(t.Context(), dir); !errors.Is(err, store.ErrFormat) {
				t.Errorf("%s: got %v, want ErrFormat", c.files, err)
			}
		})
	}
}
