package spool

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/edri-io/edri/internal/base/oslimit"
)

// The reserve is at least this size, or a tenth of the disk if that is less. That is twice a node's
// default reserve, or more.
const (
	maxReserveBytes = 2 << 30
	reserveFraction = 10
)

const (
	// defaultPatience is shorter than the second for which curl waits for "100 Continue" before it sends the body.
	defaultPatience = 800 * time.Millisecond
	checkInterval   = 10 * time.Millisecond
)

// ErrFull means that the quota is used up, or that the disk or the open files are down to their reserve.
var ErrFull = errors.New("the spool is full")

// Spool is a folder for uploads.
type Spool struct {
	// Patience is how long a file waits in all for other files to be closed. Set it while there are no files.
	Patience time.Duration

	dir            string
	quota, reserve int64
	space          func(dir string) (free, total int64, err error) // total 0: unknown
	used           atomic.Int64
	closing        atomic.Int64 // files whose space is being freed
	waiting        atomic.Int64 // files that wait for room
}

// New returns a spool that holds up to quota bytes, and leaves at least reserve bytes of the disk free.
// It creates the folder with its first file.
func New(dir string, quota, reserve int64) *Spool {
	return &Spool{Patience: defaultPatience, dir: dir, quota: quota, reserve: reserve, space: diskSpace}
}

// Used returns the size of all open files.
func (s *Spool) Used() int64 { return s.used.Load() }

// Create returns an empty file, or ErrFull if the expected size does not fit. Call Close when done.
func (s *Spool) Create(expected int64) (*File, error) {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return nil, classify(err)
	}
	file := &File{spool: s, patience: s.Patience}
	if err := file.awaitRoom(expected, func() error { return s.check(expected, s.Used()) }); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(s.dir, "edri-upload-*")
	if err != nil {
		return nil, classify(err)
	}
	file.file, file.named = f, os.Remove(f.Name()) != nil
	if !oslimit.Visitor.MayKeep(f) {
		file.Close()
		return nil, fmt.Errorf("%w: %w", ErrFull, oslimit.ErrFiles)
	}
	return file, nil
}

// take counts n more bytes as used, or returns ErrFull.
func (s *Spool) take(n int64) error {
	err := s.check(n, s.used.Add(n)-n)
	if err != nil {
		s.used.Add(-n)
	}
	return err
}

// check returns ErrFull unless n more bytes fit beside the used bytes.
func (s *Spool) check(n, used int64) error {
	if n > s.quota-used {
		return fmt.Errorf("%w: %d more bytes do not fit the quota of %d, of which %d are in use", ErrFull, n, s.quota, used)
	}
	free, total, err := s.space(s.dir)
	if err != nil {
		return fmt.Errorf("measure the disk of the spool %s: %w", s.dir, err)
	}
	if reserve := max(s.reserve, min(maxReserveBytes, total/reserveFraction)); total > 0 && free-n < reserve {
		return fmt.Errorf("%w: the disk of %s has %d MiB free, and must keep %d MiB", ErrFull, s.dir, free>>20, reserve>>20)
	}
	return nil
}

func classify(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return fmt.Errorf("spool: %w", err)
}

// File holds the files of one request, one after another.
type File struct {
	spool *Spool
	file  *os.File
	size  int64
	named bool // the system cannot remove an open file

	patience time.Duration // what is left of the spool's Patience
}

// awaitRoom repeats try while it returns ErrFull and other files may soon make room for n more bytes.
func (f *File) awaitRoom(n int64, try func() error) error {
	s := f.spool
	if err := try(); !errors.Is(err, ErrFull) || n > s.quota-f.size {
		return err
	}
	s.waiting.Add(1)
	defer s.waiting.Add(-1)
	for until := time.Now().Add(f.patience); ; time.Sleep(checkInterval) {
		// Decide before the attempt, because the last other file may be closed just after it.
		f.patience = time.Until(until)
		mayFit := s.closing.Load() > 0 || s.Used() > f.size && f.patience > 0
		isInTheWay := f.size > 0 && s.waiting.Load() > 1
		if err := try(); !mayFit || isInTheWay || !errors.Is(err, ErrFull) {
			return err
		}
	}
}

// Size returns the bytes written so far.
func (f *File) Size() int64 { return f.size }

// Write appends to the file. After an error, close the file.
func (f *File) Write(p []byte) (int, error) {
	size := int64(len(p))
	if err := f.awaitRoom(size, func() error { return f.spool.take(size) }); err != nil {
		return 0, err
	}
	f.size += size
	n, err := f.file.Write(p)
	if err != nil {
		return n, classify(err)
	}
	return n, nil
}

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(p []byte, offset int64) (int, error) { return f.file.ReadAt(p, offset) }

// Close frees the file's space. A second call does nothing.
func (f *File) Close() {
	f.spool.closing.Add(1)
	defer f.spool.closing.Add(-1)
	if err := f.file.Close(); errors.Is(err, os.ErrClosed) { // other errors lose only data that nobody needs
		return
	}
	if f.named {
		_ = os.Remove(f.file.Name()) // nothing else can be done
	}
	f.spool.used.Add(-f.size)
}
