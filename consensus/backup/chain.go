package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// Chain is an incremental or full backup, together with the earlier backups that hold some of its journal segments.
type Chain struct {
	*File
	earlier map[string]*File // the key is the backup's id
}

// MissingError says which earlier backups are needed and were not given.
type MissingError struct {
	Backup  string // file name of the incremental backup
	Missing []Ancestor
	Counts  []int // Counts[i] is the number of needed segments in Missing[i]
}

func (e *MissingError) Error() string {
	needs := make([]string, len(e.Missing))
	for i, a := range e.Missing {
		needs[i] = fmt.Sprintf("%s (id %s), which holds %d of its segments", a.Name, a.ID, e.Counts[i])
	}
	return fmt.Sprintf("%s is incremental and needs %s", e.Backup, strings.Join(needs, " and "))
}

// OpenChain opens a backup together with earlier backups, which may be given in any order. Extra backups do no harm. If
// a required backup is not given, the error is a *MissingError.
func OpenChain(path string, earlier []string) (*Chain, error) {
	return OpenChainWithKeys(path, earlier, nil)
}

// OpenChainWithKeys is like OpenChain, but can also open encrypted backups. The keys may be nil.
func OpenChainWithKeys(path string, earlier []string, keys *encryption.Keys) (_ *Chain, err error) {
	f, err := OpenWithKeys(path, keys)
	if err != nil {
		return nil, err
	}
	c := &Chain{File: f, earlier: map[string]*File{}}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	for _, path := range earlier {
		e, err := OpenWithKeys(path, keys)
		if err != nil {
			return nil, err
		}
		if e.ID == f.ID || c.earlier[e.ID] != nil {
			if err := e.Close(); err != nil {
				return nil, err
			}
			continue
		}
		c.earlier[e.ID] = e
	}
	return c, c.complete()
}

// complete checks that every journal segment in the manifest is stored in one of the opened backup files.
func (c *Chain) complete() error {
	missing := &MissingError{Backup: c.Name()}
	for _, a := range c.Since {
		count := 0
		for i := range c.Manifest.Segments {
			if c.Manifest.Segments[i].In == a.ID {
				count++
			}
		}
		if count > 0 && c.earlier[a.ID] == nil {
			missing.Missing, missing.Counts = append(missing.Missing, a), append(missing.Counts, count)
		}
	}
	if len(missing.Missing) > 0 {
		return missing
	}
	for i := range c.Manifest.Segments {
		if _, _, err := c.find(i); err != nil {
			return err
		}
	}
	return nil
}

// find returns the backup file that holds the data of segment i, and the segment's index in that file's manifest.
func (c *Chain) find(i int) (*File, int, error) {
	s := &c.Manifest.Segments[i]
	if s.In == "" {
		return c.File, i, nil
	}
	e := c.earlier[s.In]
	for n := range e.Manifest.Segments {
		if t := &e.Manifest.Segments[n]; t.Part != nil && t.Sealed && t.First == s.First && t.Digest == s.Digest {
			return e, n, nil
		}
	}
	return nil, 0, damaged("%s does not hold segment %d with digest %s, which %s needs", e.path, s.First, s.Digest, c.path)
}

// Newer returns the path of the newest given backup if it is newer than the backup that Extract writes, and otherwise "".
func (c *Chain) Newer() string {
	newest := c.File
	for _, e := range c.earlier {
		sameEpoch := e.Epoch == newest.Epoch
		if sameEpoch && e.Index > newest.Index || !sameEpoch && e.Created.After(newest.Created) {
			newest = e
		}
	}
	if newest == c.File {
		return ""
	}
	return newest.path
}

// Close closes all files.
func (c *Chain) Close() error {
	errs := []error{c.File.Close()}
	for _, e := range c.earlier {
		errs = append(errs, e.Close())
	}
	return errors.Join(errs...)
}

// Size is how many bytes Extract writes.
func (c *Chain) Size() int64 {
	n := c.State.Size
	for i := range c.Manifest.Segments {
		if f, at, err := c.find(i); err == nil {
			n += f.Manifest.Segments[at].Part.Size
		}
	}
	return n
}

// Extract writes the state and the journal into an empty directory, as state.db and journal/*.seg. It checks each
// file's digest while writing, syncs the file, and then reads it again to verify its content.
//
// The optional progress callback (wrote) gets the size of each write. After an error, the files written so far remain.
func (c *Chain) Extract(ctx context.Context, seam fault.Seam, dir string, wrote func(n int)) error {
	x := extraction{ctx: ctx, seam: seam, wrote: wrote}
	return x.all(c.File, dir, func(i int, path string) error {
		f, n, err := c.find(i)
		if err != nil {
			return err
		}
		s := &f.Segments[n]
		return x.file(path, f, SegmentName(s), s.Part, f.segment(n))
	})
}

// ExtractWith is like Chain.Extract, but gets the segments that the backup lacks from a callback (copies). The callback
// must return at least one copy of the segment's file. The first copy that can be read is used.
func (f *File) ExtractWith(ctx context.Context, seam fault.Seam, dir string, wrote func(n int), copies func(*Segment) []io.Reader) error {
	x := extraction{ctx: ctx, seam: seam, wrote: wrote}
	return x.all(f, dir, func(i int, path string) error {
		var err error
		for _, r := range copies(&f.Segments[i]) {
			err = x.write(path, SegmentName(&f.Segments[i]), r)
			if err == nil {
				return nil
			}
			if err := store.Remove(seam, path); err != nil {
				return err
			}
		}
		return err
	})
}

type extraction struct {
	ctx   context.Context
	seam  fault.Seam
	wrote func(n int)
}

// all extracts the backup f into dir. For each journal segment that f does not hold, it calls the given callback. The
// callback must write the segment's file.
func (x *extraction) all(f *File, dir string, other func(i int, path string) error) error {
	journal := filepath.Join(dir, "journal")
	if err := x.seam.Do(fault.OpCreate, journal, func() error { return os.MkdirAll(journal, 0o700) }); err != nil {
		return fmt.Errorf("create journal directory: %w", err)
	}
	// The manifest has no digest of its own, so the digest of the whole backup must be checked too.
	v := verifier{f: f, ctx: x.ctx, whole: sha256.New()}
	v.whole.Write([]byte(magic))
	path := filepath.Join(dir, StatePart)
	if err := x.file(path, f, StatePart, &f.State, io.TeeReader(f.state(), v.whole)); err != nil {
		return err
	}
	if err := x.check(path, f.checkState); err != nil {
		return err
	}
	for i := range f.Segments {
		s := &f.Segments[i]
		// The file name is built from a number, so a crafted backup cannot write outside the directory.
		path := filepath.Join(journal, filepath.Base(SegmentName(s)))
		var err error
		if s.Part == nil {
			err = other(i, path)
		} else {
			err = x.file(path, f, SegmentName(s), s.Part, io.TeeReader(f.segment(i), v.whole))
		}
		if err != nil {
			return err
		}
		if err := x.check(path, s.Check); err != nil {
			return err
		}
	}
	if err := v.rest(); err != nil {
		return fmt.Errorf("read %s: %w", f.path, err)
	}
	if len(v.damage) > 0 {
		return fmt.Errorf("%s: %w", f.path, v.damage[0].Err)
	}
	if err := store.SyncDir(x.seam, journal); err != nil {
		return err
	}
	return store.SyncDir(x.seam, dir)
}

// file extracts one part of a backup (the state or a journal segment) to a new file at path. It checks the part's
// SHA-256.
func (x *extraction) file(path string, from *File, name string, part *Part, r io.Reader) error {
	digest := sha256.New()
	if err := x.write(path, name, io.TeeReader(r, digest)); err != nil {
		return err
	}
	if got := hex.EncodeToString(digest.Sum(nil)); got != part.SHA256 {
		return damaged("%s in %s: SHA-256 is %s, not %s", name, from.path, got, part.SHA256)
	}
	return nil
}

// write creates and syncs a file.
func (x *extraction) write(path, name string, r io.Reader) error {
	var file *os.File
	err := x.seam.Do(fault.OpCreate, path, func() (err error) {
		file, err = os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		return err
	})
	if err != nil {
		if file != nil {
			err = errors.Join(err, file.Close())
		}
		return fmt.Errorf("extract %s: %w", name, err)
	}
	err = x.seam.Do(fault.OpWrite, path, func() error { return x.copy(file, r) })
	if err == nil {
		err = x.seam.Do(fault.OpSync, path, file.Sync)
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("extract %s: %w", name, err)
	}
	return nil
}

func (x *extraction) copy(w io.Writer, r io.Reader) error {
	_, err := io.CopyBuffer(struct{ io.Writer }{w}, readerFunc(func(p []byte) (int, error) {
		if err := x.ctx.Err(); err != nil {
			return 0, err
		}
		n, err := r.Read(p)
		if x.wrote != nil {
			x.wrote(n)
		}
		return n, err
	}), make([]byte, 256<<10))
	return err
}

// check opens an extracted file and passes it to the callback. The callback verifies the content, as Verify does.
func (x *extraction) check(path string, check func(context.Context, SizedReaderAt) error) error {
	file, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("check extracted file: %w", err)
	}
	info, err := file.Stat()
	if err == nil {
		err = check(x.ctx, io.NewSectionReader(file, 0, info.Size()))
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("check extracted file: %w", err)
	}
	return nil
}
