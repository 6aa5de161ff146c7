package snapshot

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// Receiver writes a snapshot stream into a directory as it arrives. It checks every file against its digest and
// syncs it. The stream has only the state and the last journal segment. Disk errors match store.ErrIO, and errors in
// the stream match ErrStream.
type Receiver struct {
	Dir      string
	Seam     fault.Seam
	head     []byte // buffers the stream until the manifest is complete
	Manifest *Manifest
	next     int // index of the file that is being written
	file     *StagedFile
	digest   hash.Hash
	left     int64 // bytes of the current file that have not arrived yet
}

// Write implements io.Writer.
func (r *Receiver) Write(p []byte) (int, error) {
	total := len(p)
	if r.Manifest == nil {
		r.head = append(r.head, p...)
		m, n, err := parseManifest(r.head)
		if err != nil || n == 0 {
			return total, err
		}
		r.Manifest, p, r.head = &m, r.head[n:], nil
		if err := os.MkdirAll(filepath.Join(r.Dir, JournalDir), 0o700); err != nil {
			return 0, fmt.Errorf("create journal directory: %w: %w", store.ErrIO, err)
		}
		if err := r.openNext(); err != nil {
			return 0, err
		}
	}
	for len(p) > 0 {
		if r.file == nil {
			return 0, fmt.Errorf("%w: %d bytes after the last file", ErrStream, len(p))
		}
		n := min(int64(len(p)), r.left)
		if _, err := r.file.Write(p[:n]); err != nil {
			return 0, err
		}
		r.digest.Write(p[:n])
		r.left -= n
		p = p[n:]
		if r.left == 0 {
			if err := r.closeFile(); err != nil {
				return 0, err
			}
			if err := r.openNext(); err != nil {
				return 0, err
			}
		}
	}
	return total, nil
}

// openNext creates the snapshot's next non-empty file, and leaves it open for writing. It also creates any empty files
// that the manifest lists before that file.
func (r *Receiver) openNext() error {
	for r.next < len(r.Manifest.Files) {
		f := r.Manifest.Files[r.next]
		file, err := CreateStaged(r.Seam, filepath.Join(r.Dir, filepath.FromSlash(f.Name)))
		if err != nil {
			return err
		}
		r.file, r.left, r.digest = file, f.Size, sha256.New()
		if r.left > 0 {
			return nil
		}
		if err := r.closeFile(); err != nil {
			return err
		}
	}
	return nil
}

func (r *Receiver) closeFile() error {
	f, file := r.Manifest.Files[r.next], r.file
	r.file = nil
	r.next++
	if got := hex.EncodeToString(r.digest.Sum(nil)); got != f.SHA256 {
		return errors.Join(fmt.Errorf("%w: %s has digest %s, not %s", ErrStream, f.Name, got, f.SHA256), file.Discard())
	}
	return file.Finish()
}

// Finish checks that the whole stream has arrived.
func (r *Receiver) Finish() error {
	if r.Manifest == nil || r.next < len(r.Manifest.Files) {
		return fmt.Errorf("%w: it ended early", ErrStream)
	}
	return nil
}

// Abort discards the file that is being received.
func (r *Receiver) Abort() error {
	if r.file == nil {
		return nil
	}
	file := r.file
	r.file = nil
	return file.Discard()
}

var _ io.Writer = (*Receiver)(nil)
