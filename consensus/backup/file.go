package backup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/store"
)

// File is a backup that is open for reading.
type File struct {
	Manifest
	path string
	file *os.File // nil if the caller owns the reader (see OpenReader)
	r    io.ReaderAt
	size int64
	// at[i] is the offset of journal segment i in the backup file. The state needs no offset, because it begins right
	// after the magic string.
	at []int64
}

// Open opens the backup at path. It returns ErrNotBackup if the file is truncated or is not a backup, store.ErrFormat
// for a newer version, and store.ErrCorrupt for a damaged manifest. It does not read the state and the journal
// segments. Use Verify to check them.
func Open(path string) (*File, error) { return OpenWithKeys(path, nil) }

// OpenWithKeys is like Open, but can also open an encrypted backup. The keys may be nil.
func OpenWithKeys(path string, keys *encryption.Keys) (*File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open backup: %w", err)
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = ErrNotBackup
		if info.IsDir() {
			err = fmt.Errorf("%w: it is a directory; to restore from an archive, use 'edri restore --archive'", err)
		}
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open backup %s: %w", path, err), file.Close())
	}
	f, err := decryptAndParse(file, info.Size(), keys)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open backup %s: %w", path, err), file.Close())
	}
	f.path, f.file = path, file
	return f, nil
}

// OpenReader is like Open, for a backup that is not a local file. The given name identifies the backup in error
// messages.
func OpenReader(name string, r SizedReaderAt) (*File, error) {
	f, err := parse(r, r.Size())
	if err != nil {
		return nil, fmt.Errorf("open backup %s: %w", name, err)
	}
	f.path = name
	return f, nil
}

// Path returns the path with which the backup was opened.
func (f *File) Path() string { return f.path }

// Name is the file's name without its folder.
func (f *File) Name() string { return filepath.Base(f.path) }

// Close closes the file.
func (f *File) Close() error {
	if f.file == nil {
		return nil
	}
	return f.file.Close()
}

func decryptAndParse(file io.ReaderAt, size int64, keys *encryption.Keys) (*File, error) {
	if !encryption.IsEncrypted(file) {
		return parse(file, size)
	}
	content, err := keys.Decrypt(file, size, store.ErrCorrupt)
	if err != nil {
		return nil, err
	}
	return parse(content, content.Size())
}

// parse reads the header, the trailer and the manifest of a backup. The size is the backup's length in bytes.
func parse(r io.ReaderAt, size int64) (*File, error) {
	var head [len(magic)]byte
	var tail [tailBytes]byte
	if size < int64(len(head)+len(tail)) {
		return nil, fmt.Errorf("%w: %d bytes", ErrNotBackup, size)
	}
	if _, err := r.ReadAt(head[:], 0); err != nil {
		return nil, fmt.Errorf("read: %w", err)
	}
	if _, err := r.ReadAt(tail[:], size-tailBytes); err != nil {
		return nil, fmt.Errorf("read: %w", err)
	}
	if err := checkMagic(string(head[:]), string(tail[tailBytes-len(trailer):])); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint64(tail[:])
	if n > maxManifest || int64(n) > size-tailBytes-int64(len(magic)) {
		return nil, damaged("manifest of %d bytes in a file of %d", n, size)
	}
	start := size - tailBytes - int64(n)
	m, err := parseManifest(io.NewSectionReader(r, start, int64(n)))
	if err != nil {
		return nil, err
	}
	f := &File{Manifest: *m, r: r, size: size}
	return f, f.locate(start)
}

// checkMagic checks the first and the last bytes of a file. Both end with the format's version.
func checkMagic(head, tail string) error {
	const version = len(magic) - 1
	switch {
	case head[:version] != magic[:version]:
		return fmt.Errorf("%w: it begins with %q", ErrNotBackup, head)
	case tail[:version] == trailer[:version] && head[version] != tail[version]:
		return damaged("it begins as version %d, but ends as version %d", head[version], tail[version])
	case head != magic:
		return fmt.Errorf("%w: it is of version %d, this program knows %d", store.ErrFormat, head[version], magic[version])
	case tail != trailer:
		return fmt.Errorf("%w: it ends with %q", ErrNotBackup, tail)
	}
	return nil
}

// locate computes the offset of each journal segment in the backup file. It checks that the data ends exactly at the
// given offset, where the manifest begins.
func (f *File) locate(manifest int64) error {
	at := int64(len(magic))
	next := func(p *Part) error {
		if p.Size > manifest-at {
			return damaged("manifest: parts end after offset %d", manifest)
		}
		at += p.Size
		return nil
	}
	if err := next(&f.State); err != nil {
		return err
	}
	f.at = make([]int64, len(f.Segments))
	for i := range f.Segments {
		f.at[i] = at
		if p := f.Segments[i].Part; p != nil {
			if err := next(p); err != nil {
				return err
			}
		}
	}
	if at != manifest {
		return damaged("manifest: parts end at offset %d, not %d", at, manifest)
	}
	return nil
}

// state returns a reader for the state file within the backup.
func (f *File) state() *io.SectionReader {
	return io.NewSectionReader(f.r, int64(len(magic)), f.State.Size)
}

// segment returns a reader for journal segment i, which must be stored in this backup file.
func (f *File) segment(i int) *io.SectionReader {
	return io.NewSectionReader(f.r, f.at[i], f.Segments[i].Part.Size)
}

// Size is how many bytes the file has, before any encryption.
func (f *File) Size() int64 { return f.size }
