package archive

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
)

// encryptedBase is a folder with one encrypted file of random bytes.
type encryptedBase struct {
	dir     string
	folder  objects.Store
	keys    *encryption.Keys
	file    File
	content []byte
}

func putEncryptedBase(t *testing.T, size int64) encryptedBase {
	b := encryptedBase{dir: t.TempDir(), file: File{NewName(Base, event.Epoch{1}, 7, 2), size}, content: make([]byte, size)}
	key, _ := encryption.NewKey()
	b.keys, _ = encryption.ParseKeys(key)
	b.folder, _ = objects.Open(b.dir, objects.S3Config{})
	b.file.Key = b.keys.Current()
	_, _ = rand.NewChaCha8([32]byte{}).Read(b.content)
	if err := Put(t.Context(), Encrypted(b.folder, b.keys), b.file, bytes.NewReader(b.content)); err != nil {
		t.Fatal(err)
	}
	return b
}

func TestEncryptedFilesAreListedAndReadInRanges(t *testing.T) {
	t.Parallel()
	for _, size := range []int64{1, 64<<10 - 1, 64 << 10, 64<<10 + 1, PieceBytes, PieceBytes + 1} {
		b := putEncryptedBase(t, size)
		if c, err := ListEpoch(t.Context(), b.folder, b.file.Epoch); err != nil || len(c.Bases) != 1 || c.Bases[0] != b.file {
			t.Fatalf("%d bytes: the list gives %+v, %v", size, c, err)
		}
		for _, rangeBytes := range []int64{32 << 10, RangeBytes, PieceBytes} {
			got, err := io.ReadAll(NewReaderSize(t.Context(), Encrypted(b.folder, b.keys), b.file, rangeBytes))
			if err != nil || !bytes.Equal(got, b.content) {
				t.Errorf("%d bytes in ranges of %d: got %d other bytes, %v", size, rangeBytes, len(got), err)
			}
		}
	}
}

func TestEachChangedByteOfAnEncryptedObjectIsDamage(t *testing.T) {
	t.Parallel()
	b := putEncryptedBase(t, 20)
	path := filepath.Join(b.dir, b.file.piece(0))
	stored, err := os.ReadFile(path)
	if err != nil || bytes.Contains(stored, b.content) {
		t.Fatalf("the object is not encrypted: %v", err)
	}
	for i := range stored {
		flipped := bytes.Clone(stored)
		flipped[i] ^= 1
		for _, changed := range [][]byte{flipped, stored[:i]} {
			if err := os.WriteFile(path, changed, 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := io.ReadAll(NewReader(t.Context(), Encrypted(b.folder, b.keys), b.file))
			if !errors.Is(err, ErrDamaged) || errors.Is(err, encryption.ErrKey) {
				t.Fatalf("byte %d: got %v, want damage", i, err)
			}
		}
	}
}

// failingGets fails each Get after the first few.
type failingGets struct {
	objects.Store
	left int
}

func (f *failingGets) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	f.left--
	if f.left < 0 {
		return nil, objects.ErrUnavailable
	}
	return f.Store.Get(ctx, name, offset, length)
}

func TestNeitherAMissingKeyNorAnOutageIsDamage(t *testing.T) {
	t.Parallel()
	b := putEncryptedBase(t, 200<<10)
	expect := func(store objects.Store, want error) {
		t.Helper()
		if _, err := store.Get(t.Context(), b.file.piece(0), 100<<10, 1); !errors.Is(err, want) || errors.Is(err, ErrDamaged) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	expect(Encrypted(b.folder, nil), encryption.ErrKey)
	expect(Encrypted(b.folder, putEncryptedBase(t, 1).keys), encryption.ErrKey)
	for sound := range 3 {
		expect(Encrypted(&failingGets{b.folder, sound}, b.keys), objects.ErrUnavailable)
	}
	expect(Encrypted(&failingGets{b.folder, 3}, b.keys), nil)
}
