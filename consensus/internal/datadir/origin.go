package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// OriginFile is the file in which a generation stores its Origin.
const OriginFile = "origin.json"

// Origin identifies the last Raft entry in a state that was copied from another node. Up to that entry, the
// state may be ahead of this node's Raft log.
type Origin struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// readOrigin reads which snapshot the state in the given directory came from. It returns the zero value if the state
// did not come from a snapshot.
func readOrigin(generation string) (Origin, error) {
	var o Origin
	_, err := ReadNote(filepath.Join(generation, OriginFile), &o)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Origin{}, fmt.Errorf("read origin: %w", err)
	}
	return o, nil
}

// WriteOrigin stores the origin of a generation.
func WriteOrigin(seam fault.Seam, generation string, o Origin) error {
	text, err := json.Marshal(o)
	if err != nil {
		return fmt.Errorf("encode origin: %w", err)
	}
	return store.WriteChecked(seam, filepath.Join(generation, OriginFile), text)
}

// CheckOrigin is readOrigin, and checks that the state in the given directory is not older than the snapshot that it
// came from. The given index and term identify the state's last applied entry. The check detects damage in origin.json
// files from earlier edri versions, which have no checksum.
func CheckOrigin(generation string, index, term uint64) (Origin, error) {
	o, err := readOrigin(generation)
	if err == nil && (o.Index > index || o.Index == index && o.Term != term || o.Term > term) {
		err = &store.CorruptError{Path: filepath.Join(generation, OriginFile),
			Detail: fmt.Sprintf("it names entry %d of term %d, the state is at entry %d of term %d", o.Index, o.Term, index, term)}
	}
	return o, err
}

// ReadNote decodes a small file of JSON.
func ReadNote(path string, into any) (text []byte, err error) {
	if text, _, err = store.ReadChecked(path); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return nil, &store.CorruptError{Path: path, Detail: err.Error()}
	}
	return text, nil
}
