package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/store"
)

// LoadNote decodes a small optional JSON file and returns its content, or nil if the file does not exist. A damaged
// file is moved to the quarantine folder, and an alarm asks the operator to check the disk. The node continues, and
// writes the file again later.
func (s Env) LoadNote(name string, into any) (text []byte, err error) {
	path := filepath.Join(s.Data.Dir, name)
	text, err = datadir.ReadNote(path, into)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case !errors.Is(err, store.ErrCorrupt):
		return text, err
	}
	kept, moving := s.Data.Quarantine(path)
	if moving != nil {
		return nil, errors.Join(err, moving)
	}
	s.Alarms.Raise(name, fmt.Sprintf("%v; it was moved to %s", err, kept))
	return nil, nil
}
