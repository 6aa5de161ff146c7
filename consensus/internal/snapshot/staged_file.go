package snapshot

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// syncEveryBytes is how many bytes a receiver writes between two syncs. Several small syncs delay other users of the
// disk less than one large sync at the end.
const syncEveryBytes = 8 << 20

// StagedFile is a file that this node is downloading. It is synced to the disk as it grows. Its errors match
// store.ErrIO.
type StagedFile struct {
	file     *os.File
	seam     fault.Seam
	unsynced int64
}

var _ io.Writer = (*StagedFile)(nil)

// CreateStaged opens a file for a download. It creates the file, or truncates it if it exists.
func CreateStaged(seam fault.Seam, path string) (*StagedFile, error) {
	f := &StagedFile{seam: seam}
	err := seam.Do(fault.OpCreate, path, func() (err error) {
		f.file, err = os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
		return err
	})
	if err != nil {
		if f.file != nil {
			_ = f.file.Close() // nothing was written
		}
		return nil, fmt.Errorf("create staged file: %w: %w", store.ErrIO, err)
	}
	return f, nil
}

// Write implements io.Writer.
func (f *StagedFile) Write(p []byte) (int, error) {
	n, err := f.file.Write(p)
	if err != nil {
		return n, fmt.Errorf("write staged file: %w: %w", store.ErrIO, err)
	}
	f.unsynced += int64(n)
	if f.unsynced < syncEveryBytes {
		return n, nil
	}
	f.unsynced = 0
	if err := f.file.Sync(); err != nil {
		return n, fmt.Errorf("sync staged file: %w: %w", store.ErrIO, err)
	}
	return n, nil
}

// Finish syncs and closes the file.
func (f *StagedFile) Finish() error {
	if err := f.seam.Do(fault.OpSync, f.file.Name(), f.file.Sync); err != nil {
		return errors.Join(fmt.Errorf("sync staged file: %w: %w", store.ErrIO, err), f.file.Close())
	}
	if err := f.file.Close(); err != nil {
		return fmt.Errorf("close staged file: %w: %w", store.ErrIO, err)
	}
	return nil
}

// Discard closes and removes the file.
func (f *StagedFile) Discard() error {
	return errors.Join(f.file.Close(), os.Remove(f.file.Name()))
}
