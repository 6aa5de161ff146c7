package certs

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/internal/pki"
)

// Copy brings a copy of a node's or a client's folder up to date, and reports whether it has changed.
// Readers of the copy never see a part of a file.
func Copy(from, to string) (changed bool, err error) {
	files, err := pki.In(from)
	if err != nil {
		return false, err
	}
	if err := os.MkdirAll(to, 0o700); err != nil {
		return false, err
	}
	var newer []pki.File
	for _, source := range []string{files.CA, files.Key, files.Cert} {
		content, err := os.ReadFile(source)
		if err != nil {
			return false, err
		}
		path := filepath.Join(to, filepath.Base(source))
		if old, err := os.ReadFile(path); err != nil || !bytes.Equal(old, content) {
			newer = append(newer, pki.File{Path: path, Data: content, Mode: 0o600})
		}
	}
	if len(newer) == 0 {
		return false, nil
	}
	return true, pki.ReplaceFiles(nil, newer)
}
