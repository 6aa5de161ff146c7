package pki

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/internal/fault"
)

const (
	folderMode = 0o700
	keyMode    = 0o600
	publicMode = 0o644
)

// ErrExists says that a folder is there already.
var ErrExists = errors.New("exists already")

// File is a file to write.
type File struct {
	Path string
	Data []byte
	Mode fs.FileMode // of a file that is new; one that is replaced keeps its own
}

// PublicFile is a file of certificates.
func PublicFile(path string, certs ...*x509.Certificate) File {
	return File{path, EncodeCertificates(certs...), publicMode}
}

// FilesWith returns a certificate, its key and the authorities that its holder trusts, as
// files at these paths. An authority trusts none.
func FilesWith(at Files, pair Pair, trusted ...*x509.Certificate) ([]File, error) {
	key, err := EncodeKey(pair.Key)
	if err != nil {
		return nil, err
	}
	files := []File{{at.Key, key, keyMode}, PublicFile(at.Cert, pair.Certificate)}
	if len(trusted) > 0 {
		files = append(files, PublicFile(at.CA, trusted...))
	}
	return files, nil
}

// CreateFolder makes a folder with files, whose paths are relative to it, whole or not at all.
// It returns ErrExists if anything has the name. A crash may leave a folder beside it whose
// name has ".tmp-" in it.
func CreateFolder(seam fault.Seam, dir string, files []File) error {
	dir = filepath.Clean(dir)
	if _, err := os.Lstat(dir); err == nil {
		return fmt.Errorf("%s %w", dir, ErrExists)
	}
	parent := filepath.Dir(dir)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return fmt.Errorf("make folder: %w", err)
	}
	temp, err := os.MkdirTemp(parent, filepath.Base(dir)+".tmp-*")
	if err != nil {
		return fmt.Errorf("make folder: %w", err)
	}
	defer func() { _ = os.RemoveAll(temp) }() // gone if all went well
	folders := map[string]bool{temp: true}
	for _, f := range files {
		f.Path = filepath.Join(temp, f.Path)
		folder := filepath.Dir(f.Path)
		folders[folder] = true
		if err := os.MkdirAll(folder, folderMode); err != nil {
			return fmt.Errorf("make folder: %w", err)
		}
		if err := writeSynced(seam, f.Path, f); err != nil {
			return err
		}
	}
	for folder := range folders {
		if err := syncFolder(seam, folder); err != nil {
			return err
		}
	}
	err = seam.Do(fault.OpRename, dir, func() error { return os.Rename(temp, dir) })
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s %w", dir, ErrExists)
	}
	if err != nil {
		return fmt.Errorf("put folder in place: %w", err)
	}
	return syncFolder(seam, parent)
}

// ReplaceFiles replaces files, each of them whole or not at all, in their order. No file
// changes before the content of all is on disk.
func ReplaceFiles(seam fault.Seam, files []File) error {
	defer func() {
		for _, f := range files {
			_ = os.Remove(tempPath(f.Path)) // gone if all went well
		}
	}()
	for _, f := range files {
		if info, err := os.Stat(f.Path); err == nil {
			f.Mode = info.Mode().Perm()
		}
		if err := writeSynced(seam, tempPath(f.Path), f); err != nil {
			return err
		}
	}
	for _, f := range files {
		err := seam.Do(fault.OpRename, f.Path, func() error { return os.Rename(tempPath(f.Path), f.Path) })
		if err != nil {
			return fmt.Errorf("replace file: %w", err)
		}
		if err := syncFolder(seam, filepath.Dir(f.Path)); err != nil {
			return err
		}
	}
	return nil
}

func tempPath(path string) string { return path + ".tmp" }

// writeSynced writes a file at a path. A file that a crash has left there is replaced.
func writeSynced(seam fault.Seam, path string, f File) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("replace file: %w", err)
	}
	var out *os.File
	err := seam.Do(fault.OpCreate, path, func() (err error) {
		out, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.Mode)
		return err
	})
	if err != nil {
		return fmt.Errorf("create file: %w", err)
	}
	err = seam.Do(fault.OpWrite, path, func() error {
		_, err := out.Write(f.Data)
		return err
	})
	if err == nil {
		err = seam.Do(fault.OpSync, path, out.Sync)
	}
	if err = errors.Join(err, out.Close()); err != nil {
		return fmt.Errorf("write file: %w", err)
	}
	return nil
}

func syncFolder(seam fault.Seam, dir string) error {
	err := seam.Do(fault.OpSyncDir, dir, func() error {
		d, err := os.Open(dir)
		if err != nil {
			return err
		}
		return errors.Join(d.Sync(), d.Close())
	})
	if err != nil {
		return fmt.Errorf("sync folder: %w", err)
	}
	return nil
}
