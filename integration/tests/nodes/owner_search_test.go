package nodes_test

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/integration/harness"
)

// compressedRows follows the name of a segment in the result of searchFiles.
const compressedRows = ", compressed"

// searchFiles returns the files below the paths that have a marker, each with the words that follow the marker. It reads
// all bytes, so also free pages, and it expands the compressed rows of segments. No node may be writing.
func searchFiles(t *testing.T, marker string, paths ...string) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	pattern := regexp.MustCompile(marker + `-?([a-z_]*)`)
	search := func(file string, content []byte) {
		for _, match := range pattern.FindAllSubmatch(content, -1) {
			if !slices.Contains(found[file], string(match[1])) {
				found[file] = append(found[file], string(match[1]))
			}
		}
	}
	for _, root := range paths {
		harness.Must(t, filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			content, err := os.ReadFile(path)
			search(path, content)
			if filepath.Ext(path) == ".seg" {
				expandRows(t, content, func(row []byte) { search(path+compressedRows, row) })
			}
			return err
		}))
	}
	return found
}

// expandRows passes on the records of each compressed row of a segment. One or two hashes precede the S2 block.
func expandRows(t *testing.T, segment []byte, take func([]byte)) {
	t.Helper()
	const hashBytes, maxRowBytes = 8, 8 << 20
	path := filepath.Join(t.TempDir(), "copy") // the node has locked its own file
	harness.Must(t, os.WriteFile(path, segment, 0o600))
	defer os.Remove(path)
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true})
	if err != nil {
		return // the node was creating the file
	}
	defer db.Close()
	expand := func(_, value []byte) error {
		for _, skip := range []int{hashBytes, 2 * hashBytes} {
			block := value[min(skip, len(value)):]
			if size, err := s2.DecodedLen(block); err != nil || size > maxRowBytes {
				continue
			}
			if records, err := s2.Decode(nil, block); err == nil {
				take(records)
			}
		}
		return nil
	}
	harness.Must(t, db.View(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error { return b.ForEach(expand) })
	}))
}

// placesIn returns the known places among the results of searchFiles.
func placesIn(found map[string][]string) []string {
	all := slices.Concat(slices.Collect(maps.Values(found))...)
	return slices.DeleteFunc(slices.Clone(places), func(place string) bool { return !slices.Contains(all, place) })
}
