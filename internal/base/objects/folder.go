package objects

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// unfinishedPrefix begins with a dot, so query engines skip the file.
const unfinishedPrefix = ".edri-unfinished-"

// folder is a store in the file system. Its owner and group may read the files.
type folder struct {
	root      string
	mustExist bool // Put does not create root
}

func (f folder) path(name string) string { return filepath.Join(f.root, filepath.FromSlash(name)) }

// Put implements Store.
func (f folder) Put(ctx context.Context, name string, content io.ReaderAt, size int64) error {
	if err := checkCall(ctx, name); err != nil {
		return err
	}
	dir := filepath.Dir(f.path(name))
	if err := f.makeFolder(dir); err != nil {
		return err
	}
	temp, err := os.OpenFile(filepath.Join(dir, unfinishedPrefix+rand.Text()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name())
	_, err = io.CopyN(temp, io.NewSectionReader(content, 0, size), size)
	if err := errors.Join(err, temp.Sync(), temp.Close()); err != nil {
		return fmt.Errorf("write %s: %w", f.path(name), err)
	}
	if err := os.Rename(temp.Name(), f.path(name)); err != nil {
		return err
	}
	return syncFolder(dir)
}

// Get implements Store.
func (f folder) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if err := checkCall(ctx, name); err != nil {
		return nil, err
	}
	file, err := os.Open(f.path(name))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if length < 1 || length > info.Size()-offset {
		return nil, fmt.Errorf("read %d bytes of %s from offset %d: %w", length, file.Name(), offset, io.ErrUnexpectedEOF)
	}
	data := make([]byte, length)
	if _, err := file.ReadAt(data, offset); err != nil {
		return nil, fmt.Errorf("read %s: %w", file.Name(), err)
	}
	return data, nil
}

// List implements Store.
func (f folder) List(ctx context.Context, folder string) ([]Object, error) {
	return f.ListAfter(ctx, folder, "", math.MaxInt)
}

// ListAfter implements Store.
func (f folder) ListAfter(ctx context.Context, folder, after string, limit int) ([]Object, error) {
	if err := checkCall(ctx, folder); err != nil {
		return nil, err
	}
	var names []string
	var beyond string // this name and all later names are not in the page; empty: not known
	keepFirst := func() {
		slices.Sort(names)
		if len(names) > limit {
			beyond = names[limit]
			names = names[:limit]
		}
	}
	err := f.walk(folder, after, func(name string) {
		if beyond != "" && name > beyond {
			return
		}
		names = append(names, name)
		if len(names)-limit > limit/2 {
			keepFirst()
		}
	})
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", f.root, err)
	}
	keepFirst()
	list := make([]Object, len(names))
	for i, name := range names {
		list[i] = Object{Name: name, Unfinished: strings.HasPrefix(path.Base(name), unfinishedPrefix)}
		// A file that was deleted just now stays in the list, which may lack the file that replaces it.
		switch info, err := os.Lstat(f.path(name)); {
		case err == nil:
			list[i].Size = info.Size()
		case !errors.Is(err, fs.ErrNotExist):
			return nil, err
		}
	}
	return list, nil
}

// walk visits the files below a folder whose names sort behind after, in any order. Unlike fs.WalkDir,
// it never holds all names of a folder.
func (f folder) walk(below, after string, visit func(name string)) error {
	dir, err := os.Open(f.path(below))
	if err != nil {
		return ignoreMissing(err)
	}
	defer dir.Close()
	prefix := keyPrefix(below)
	for {
		entries, err := dir.ReadDir(1024)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return ignoreMissing(err)
		}
		for _, entry := range entries {
			switch name := prefix + entry.Name(); {
			case name == "lost+found": // of a mounted disk; only root may read it
			case entry.IsDir():
				if err := f.walk(name, after, visit); err != nil {
					return err
				}
			case name > after:
				visit(name)
			}
		}
	}
}

// Delete implements Store.
func (f folder) Delete(ctx context.Context, name string) error {
	if err := checkCall(ctx, name); err != nil {
		return err
	}
	return ignoreMissing(os.Remove(f.path(name)))
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// makeFolder is os.MkdirAll, and makes each new folder durable.
func (f folder) makeFolder(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir || f.mustExist && dir == f.root {
		return err
	}
	if err := f.makeFolder(parent); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o750); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncFolder(parent)
}

func syncFolder(dir string) error {
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
