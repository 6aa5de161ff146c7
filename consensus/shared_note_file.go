package consensus

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/edri-io/edri/store"
)

// loadNote reads a small file that a node can do without, and returns its text; nil where
// there is none. A damaged one goes to quarantine, with an alarm: a person must look at the
// disk, and the node goes on and makes the file anew.
func (s shared) loadNote(name string, into any) (text []byte, err error) {
	path := filepath.Join(s.gens.dir, name)
	text, err = readNote(path, into)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case !errors.Is(err, store.ErrCorrupt):
		return text, err
	}
	kept, moving := s.gens.quarantine(path)
	if moving != nil {
		return nil, errors.Join(err, moving)
	}
	s.alarms.raise(name, fmt.Sprintf("%v; it was moved to %s", err, kept))
	return nil, nil
}

// readNote decodes a small file of JSON.
func readNote(path string, into any) (text []byte, err error) {
	if text, _, err = store.ReadChecked(path); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return nil, &store.CorruptError{Path: path, Detail: err.Error()}
	}
	return text, nil
}
