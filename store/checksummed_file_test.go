package store_test

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/store"
)

func TestEveryFlippedBitOfACheckedFileIsFound(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "f")
	const text = `{"name":"n1","random":"66b825107d650c81"}`
	if err := store.WriteChecked(nil, path, []byte(text+"\n")); err != nil {
		t.Fatal(err)
	}
	if got, checked, err := store.ReadChecked(path); err != nil || !checked || string(got) != text {
		t.Fatalf("got %q, %v, %v", got, checked, err)
	}
	sound, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for bit := range len(sound) * 8 {
		damaged := append([]byte(nil), sound...)
		damaged[bit/8] ^= 1 << (bit % 8)
		if err := os.WriteFile(path, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, checked, err := store.ReadChecked(path); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("bit %d: got %q, %v, %v", bit, got, checked, err)
		}
	}
}

// Earlier versions read JSON with encoding/json, and wrote it without a checksum.
func TestCheckedFilesAndEarlierVersions(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "f")
	for _, text := range []string{`{"a":1}`, `["b"]`, `{}`} {
		if err := store.WriteChecked(nil, path, []byte(text)); err != nil {
			t.Fatal(err)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var value any
		if err := json.Unmarshal(data, &value); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		if err := os.WriteFile(path, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, checked, err := store.ReadChecked(path); err != nil || checked || string(got) != text {
			t.Errorf("%s without a checksum: got %q, %v, %v", text, got, checked, err)
		}
	}
	if _, _, err := store.ReadChecked(path + "x"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no file: %v", err)
	}
}
