package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// Damage.Part has one of these values if the corruption is not in a journal segment.
const (
	StatePart = "state.db"
	WholeFile = "file"
)

// Damage describes corruption in one part of a backup, such as a journal segment. The part changed after it was
// written, or was already corrupt when it was backed up.
type Damage struct {
	Part string
	Err  error
}

// SegmentName returns the name under which Damage.Part reports a journal segment.
func SegmentName(s *Segment) string { return fmt.Sprintf("journal/%020d.seg", uint64(s.First)) }

// Verify reads the whole file and returns the damaged parts, or nil if there are none.
//
// The optional progress callback gets the size of each read. Each byte is read twice: once for the digests and once to
// check the stored records. Verify returns an error only if a read fails, if ctx ends, or if a part of an intact file
// has a newer format (store.ErrFormat).
func (f *File) Verify(ctx context.Context, read func(n int)) ([]Damage, error) {
	v := verifier{f: f, ctx: ctx, read: read, whole: sha256.New()}
	if err := v.digests(); err != nil {
		return nil, fmt.Errorf("verify %s: %w", f.path, err)
	}
	check := func(name string, err error) error {
		switch {
		case err == nil:
		case errors.Is(err, store.ErrCorrupt), errors.Is(err, store.ErrFormat) && len(v.damage) > 0:
			v.damage = append(v.damage, Damage{name, err})
		default:
			return fmt.Errorf("verify %s: %w", f.path, err)
		}
		return nil
	}
	if err := check(StatePart, f.checkState(ctx, v.counted(f.state()))); err != nil {
		return nil, err
	}
	for i := range f.Segments {
		s := &f.Segments[i]
		if s.Part == nil {
			continue
		}
		if err := check(SegmentName(s), s.Check(ctx, v.counted(f.segment(i)))); err != nil {
			return nil, err
		}
	}
	return v.damage, nil
}

// CheckSums reads the file once, in order, and compares it with its checksums. It returns store.ErrCorrupt if a
// checksum does not match.
func (f *File) CheckSums(ctx context.Context) error {
	v := verifier{f: f, ctx: ctx, whole: sha256.New()}
	if err := v.digests(); err != nil || len(v.damage) == 0 {
		return err
	}
	return v.damage[0].Err
}

type verifier struct {
	f      *File
	ctx    context.Context
	read   func(n int)
	whole  hash.Hash
	damage []Damage
}

// digests checks the SHA-256 of the state file, of each journal segment, and of the whole backup.
func (v *verifier) digests() error {
	f := v.f
	v.whole.Write([]byte(magic))
	if err := v.part(StatePart, &f.State, f.state()); err != nil {
		return err
	}
	for i := range f.Segments {
		if p := f.Segments[i].Part; p != nil {
			if err := v.part(SegmentName(&f.Segments[i]), p, f.segment(i)); err != nil {
				return err
			}
		}
	}
	return v.rest()
}

// rest hashes the manifest and checks the SHA-256 of the whole file. The caller has already written the magic string
// and all parts to v.whole.
func (v *verifier) rest() error {
	f := v.f
	end := int64(len(magic)) + f.State.Size
	for i := range f.Segments {
		if p := f.Segments[i].Part; p != nil {
			end = f.at[i] + p.Size
		}
	}
	const sumAndTrailer = sha256.Size + int64(len(trailer))
	if err := v.copy(v.whole, io.NewSectionReader(f.r, end, f.size-sumAndTrailer-end)); err != nil {
		return err
	}
	var want [sha256.Size]byte
	if _, err := f.r.ReadAt(want[:], f.size-sumAndTrailer); err != nil {
		return err
	}
	if got := v.whole.Sum(nil); [sha256.Size]byte(got) != want {
		v.damage = append(v.damage, Damage{WholeFile, damaged("SHA-256 is %x, not %x", got, want)})
	}
	return nil
}

func (v *verifier) part(name string, p *Part, r io.Reader) error {
	digest := sha256.New()
	if err := v.copy(io.MultiWriter(v.whole, digest), r); err != nil {
		return err
	}
	if got := hex.EncodeToString(digest.Sum(nil)); got != p.SHA256 {
		v.damage = append(v.damage, Damage{name, damaged("SHA-256 is %s, not %s", got, p.SHA256)})
	}
	return nil
}

func (v *verifier) copy(w io.Writer, r io.Reader) error {
	_, err := io.CopyBuffer(w, readerFunc(func(p []byte) (int, error) {
		if err := v.ctx.Err(); err != nil {
			return 0, err
		}
		n, err := r.Read(p)
		if v.read != nil {
			v.read(n)
		}
		return n, err
	}), make([]byte, 256<<10))
	return err
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// counted wraps s, so that the size of each read is passed to the progress callback v.read.
func (v *verifier) counted(s *io.SectionReader) *section {
	return &section{ReaderAt: s, size: s.Size(), read: v.read}
}

// section reads one part of a backup, and reports the size of each read.
type section struct {
	io.ReaderAt
	size int64
	read func(n int)
}

func (s *section) ReadAt(p []byte, at int64) (int, error) {
	n, err := s.ReaderAt.ReadAt(p, at)
	if s.read != nil {
		s.read(n)
	}
	return n, err
}

func (s *section) Size() int64 { return s.size }

// SizedReaderAt gives random access to a file's content, and reports the file's size.
type SizedReaderAt interface {
	io.ReaderAt
	Size() int64
}

func (f *File) checkState(ctx context.Context, r SizedReaderAt) error {
	return store.CheckStateIn(ctx, r, r.Size(), StatePart, func(string, []byte, []byte) error { return nil })
}

// Check compares the file of a segment with its entry in the manifest.
func (s *Segment) Check(ctx context.Context, r SizedReaderAt) error {
	info, err := log.CheckSegment(ctx, r, r.Size(), SegmentName(s))
	if err != nil {
		return err
	}
	switch {
	case info.First != s.First, info.Last < s.Last, s.Sealed && (!info.Sealed || info.Last != s.Last),
		s.Sealed && hex.EncodeToString(info.Digest[:]) != s.Digest:
		return damaged("%s holds positions %d to %d (sealed %v, digest %x), the manifest says %d to %d (%v, %s)",
			SegmentName(s), info.First, info.Last, info.Sealed, info.Digest, s.First, s.Last, s.Sealed, s.Digest)
	}
	return nil
}
