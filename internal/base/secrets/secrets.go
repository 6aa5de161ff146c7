package secrets

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/redact"
	"github.com/edri-io/edri/internal/base/textfile"
)

// Folder is the name of the default directory within a node's data directory.
const Folder = "secrets"

const (
	maxNameBytes = 100
	maxFileBytes = 64 << 10
	// keptFor is how long a changed file may go unnoticed.
	keptFor = time.Second
)

// CheckName returns why a text is not the name of a secret. The error does not quote the text,
// because people paste the secret itself by mistake.
func CheckName(name string) error {
	odd := func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '.' || r == '_' || r == '-')
	}
	switch {
	case redact.HasToken(name) || strings.HasPrefix(name, "whsec_"):
		return errors.New("the name of the secret is a secret itself; write it into a file in each node's secrets directory, and give the file's name")
	case name == "" || len(name) > maxNameBytes || name[0] == '.' || strings.ContainsFunc(name, odd):
		return fmt.Errorf("a secret is named by its file in the secrets directory, without a path: up to %d letters, digits, '.', '_' and '-', with no dot at the beginning", maxNameBytes)
	}
	return nil
}

// Dir is the path of a secrets directory. The directory need not exist.
type Dir string

// Path returns where a secret is, for a secret that is a folder of certificates.
func (d Dir) Path(name string) (string, error) {
	if err := CheckName(name); err != nil {
		return "", err
	}
	return filepath.Join(string(d), name), nil
}

// Read returns the text of a secret, without a byte-order mark and without white space around it.
// The error of a missing file wraps fs.ErrNotExist.
func (d Dir) Read(name string) (string, error) {
	path, err := d.Path(name)
	if err != nil {
		return "", err
	}
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("secret %s: %w; create %s on this node", name, fs.ErrNotExist, path)
	case err != nil:
		return "", fmt.Errorf("secret %s: %w", name, err)
	case !info.Mode().IsRegular(): // a pipe would block the reader
		return "", fmt.Errorf("secret %s: %s is not a regular file", name, path)
	case info.Size() > maxFileBytes:
		return "", fmt.Errorf("secret %s: %s has %d bytes, and the limit is %d", name, path, info.Size(), maxFileBytes)
	}
	text, err := os.ReadFile(path)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return "", fmt.Errorf("secret %s: %w", name, err)
	}
	if text = bytes.TrimSpace(text); len(text) == 0 {
		return "", fmt.Errorf("secret %s: %s is empty", name, path)
	}
	return string(text), nil
}

// Reader returns a Read of one secret that is cheap enough for each request. It reads the file
// at most once a second. It keeps no error, so a missing file is noticed as soon as it is there.
func (d Dir) Reader(name string) func() (string, error) {
	var mu sync.Mutex
	var text string
	var read time.Time
	return func() (_ string, err error) {
		mu.Lock()
		defer mu.Unlock()
		if text == "" || time.Since(read) >= keptFor {
			text, err = d.Read(name)
			read = time.Now()
		}
		return text, err
	}
}
