package consensus

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/edri-io/edri/store"
)

// loadNote decodes a small optional JSON file and returns its content, or nil if the file does not exist. A damaged
// file is moved to the quarantine folder, and an alarm asks the operator to check the disk. The node continues, and
// writes the file again later.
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
