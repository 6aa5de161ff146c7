package store

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/internal/base/slow"
)

// fillRandom makes a bbolt file through many commits that put and delete rows
// of all sizes, so that it has branches, overflow, free pages and inline
// buckets. It returns the rows that are in it.
func fillRandom(t *testing.T, path string, options *bbolt.Options, seed uint64) map[string]string {
	t.Helper()
	rnd := rand.New(rand.NewPCG(seed, 0))
	rows := make(map[string]string)
	names := []string{"big", "small", "empty"}
	err := CreateBolt(nil, path, func(tx *bbolt.Tx) error {
		for _, n := range names {
			if _, err := tx.CreateBucket([]byte(n)); err != nil {
				return err
			}
		}
		return tx.Bucket([]byte("small")).Put([]byte("k"), []byte("v"))
	}, options)
	if err != nil {
		t.Fatal(err)
	}
	rows["small/k"] = "v"
	db, err := OpenBolt(nil, path, options)
	if err != nil {
		t.Fatal(err)
	}
	for range 30 {
		err := db.Update(func(tx *bbolt.Tx) error {
			b := tx.Bucket([]byte("big"))
			for range 100 {
				key := binary.BigEndian.AppendUint32(nil, uint32(rnd.IntN(2000)))
				if rnd.IntN(3) == 0 {
					delete(rows, "big/"+string(key))
					if err := b.Delete(key); err != nil {
						return err
					}
					continue
				}
				size := rnd.IntN(200)
				if rnd.IntN(20) == 0 {
					size = rnd.IntN(20000)
				}
				value := make([]byte, size)
				for i := range value {
					value[i] = byte(rnd.Uint32())
				}
				rows["big/"+string(key)] = string(value)
				if err := b.Put(key, value); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	return rows
}

func TestCheckBoltAcceptsWhatBboltWrites(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for seed := range uint64(10) {
		for _, noFreelistSync := range []bool{false, true} {
			t.Run(fmt.Sprintf("seed %d, no freelist %t", seed, noFreelistSync), func(t *testing.T) {
				t.Parallel()
				path := filepath.Join(t.TempDir(), "db")
				want := fillRandom(t, path, &bbolt.Options{NoFreelistSync: noFreelistSync}, seed)
				if err := CheckBolt(path); err != nil {
					t.Fatalf("skeleton: %v", err)
				}
				got := make(map[string]string)
				err := CheckBoltRows(context.Background(), path, func(b string, k, v []byte) error {
					got[b+"/"+string(k)] = string(v)
					return nil
				})
				if err != nil {
					t.Fatalf("rows: %v", err)
				}
				if len(got) != len(want) {
					t.Errorf("got %d rows, want %d", len(got), len(want))
				}
				for k, v := range want {
					if got[k] != v {
						t.Errorf("row %q: got %d bytes, want %d", k, len(got[k]), len(v))
					}
				}
			})
		}
	}
}

// A check that reads more than one bucket relies on this order. bbolt keeps small buckets
// inside the page that names them, and large ones in pages of their own.
func TestRowsComeInTheOrderOfTheirBuckets(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "db")
	var want []string
	err := CreateBolt(nil, path, func(tx *bbolt.Tx) error {
		for i := range 20 {
			name := fmt.Sprintf("%02d", i)
			b, err := tx.CreateBucket([]byte(name))
			if err != nil {
				return err
			}
			if err := b.Put([]byte("k"), make([]byte, 1+i%3*5000)); err != nil {
				return err
			}
			want = append(want, name)
		}
		return nil
	}, &bbolt.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	if err := CheckBoltRows(t.Context(), path, func(bucket string, _, _ []byte) error {
		got = append(got, bucket)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got rows of the buckets %v, want %v", got, want)
	}
}

// countingFile counts the reads of a file.
type countingFile struct {
	io.ReaderAt
	reads int
}

func (f *countingFile) ReadAt(p []byte, offset int64) (int, error) {
	f.reads++
	return f.ReaderAt.ReadAt(p, offset)
}

// A journal of a long history opens many files, whose rows fill several pages each.
func TestOpeningToReadLeavesRowsUnread(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const rows = 5000
	path := filepath.Join(t.TempDir(), "long.seg")
	err := CreateBolt(nil, path, func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucket([]byte("records"))
		for i := range rows {
			if err == nil {
				err = bucket.Put(binary.BigEndian.AppendUint32(nil, uint32(i)), make([]byte, 8000))
			}
		}
		return err
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		t.Fatal(err)
	}
	for _, readOnly := range []bool{true, false} {
		counting := &countingFile{ReaderAt: file}
		f, err := newBoltFile(counting, path, info.Size())
		if err != nil {
			t.Fatal(err)
		}
		if err := f.skeleton(readOnly); err != nil {
			t.Errorf("read only %t: %v", readOnly, err)
		}
		if few := counting.reads < rows/20; few != readOnly {
			t.Errorf("read only %t: %d reads of a file with %d rows", readOnly, counting.reads, rows)
		}
	}
}
