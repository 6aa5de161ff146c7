package consensus

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

const originFile = "origin.json"

// snapshotOrigin identifies the last Raft entry in a state that was copied from another node. Up to that entry, the
// state may be ahead of this node's Raft log.
type snapshotOrigin struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// readOrigin reads which snapshot the state in the given directory came from. It returns the zero value if the state
// did not come from a snapshot.
func readOrigin(generation string) (snapshotOrigin, error) {
	var o snapshotOrigin
	_, err := readNote(filepath.Join(generation, originFile), &o)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return snapshotOrigin{}, fmt.Errorf("read origin: %w", err)
	}
	return o, nil
}

func writeOrigin(seam fault.Seam, generation string, o snapshotOrigin) error {
	text, err := json.Marshal(o)
	if err != nil {
		return fmt.Errorf("encode origin: %w", err)
	}
	return store.WriteChecked(seam, filepath.Join(generation, originFile), text)
}

// checkOrigin is readOrigin, and checks that the state in the given directory is not older than the snapshot that it
// came from. The given index and term identify the state's last applied entry. The check detects damage in origin.json
// files from earlier edri versions, which have no checksum.
func checkOrigin(generation string, index, term uint64) (snapshotOrigin, error) {
	o, err := readOrigin(generation)
	if err == nil && (o.Index > index || o.Index == index && o.Term != term || o.Term > term) {
		err = &store.CorruptError{Path: filepath.Join(generation, originFile),
			Detail: fmt.Sprintf("it names entry %d of term %d, the state is at entry %d of term %d", o.Index, o.Term, index, term)}
	}
	return o, err
}
