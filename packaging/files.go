package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// file is a file or a folder in an archive.
type file struct {
	path   string // relative, with slashes
	mode   int64  // as for chmod
	data   []byte
	folder bool
	owner  int // the user's and the group's id
}

// under returns the files as they are named within a folder.
func under(folder string, files []file) []file {
	files = slices.Clone(files)
	for i := range files {
		files[i].path = path.Join(folder, files[i].path)
	}
	return files
}

func sorted(files []file) []file {
	return slices.SortedFunc(slices.Values(files), func(a, b file) int { return strings.Compare(a.path, b.path) })
}

// withFolders adds the missing folders, each before its content.
func withFolders(files []file) []file {
	known := map[string]bool{".": true}
	for _, f := range files {
		known[f.path] = true
	}
	all := slices.Clone(files)
	for _, f := range files {
		for folder := path.Dir(f.path); !known[folder]; folder = path.Dir(folder) {
			known[folder] = true
			all = append(all, file{path: folder, mode: 0o755, folder: true})
		}
	}
	return sorted(all)
}

func writeTarGzip(w io.Writer, files []file, modified time.Time) error {
	compressed := gzip.NewWriter(w)
	archive := tar.NewWriter(compressed)
	for _, f := range files {
		header := &tar.Header{Name: f.path, Mode: f.mode, Size: int64(len(f.data)), Uid: f.owner, Gid: f.owner, ModTime: modified}
		if f.folder {
			header.Name, header.Typeflag = f.path+"/", tar.TypeDir
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(f.data); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}

// gzipped compresses as Debian demands for manual pages: with the highest level, and without a time.
func gzipped(data []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestCompression) // the level is valid
	_, _ = w.Write(data)                                  // a buffer takes everything
	_ = w.Close()
	return b.Bytes()
}

// unpack writes files to disk, for tools that read them there.
func unpack(dir string, files []file) error {
	for _, f := range files {
		name, mode := filepath.Join(dir, f.path), fs.FileMode(f.mode)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return err
		}
		if err := errors.Join(os.WriteFile(name, f.data, mode), os.Chmod(name, mode)); err != nil { // whatever the umask
			return err
		}
	}
	return nil
}
