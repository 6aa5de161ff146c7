package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// stagedTTL is how long the segments of a failed snapshot transfer are kept for another attempt.
const stagedTTL = time.Hour

// staging keeps the sealed segments that were fetched for a snapshot until a snapshot is installed. An interrupted
// transfer reuses them, even after a restart or a change of leader.
//
//	staging/segments/00000000000000812345-DIGEST.seg      checked and synced
//	staging/segments/00000000000000812345-DIGEST.seg.tmp  being fetched
//
// These files are hard-linked into generations, which never change them. Opening a generation writes only to the
// segment that contains its position, and the generation has its own copy of that segment.
type staging struct {
	dir  string
	seam fault.Seam

	mu    sync.Mutex
	users int                            // guarded by mu
	used  time.Time                      // guarded by mu: when the last user left
	good  map[transport.Segment]struct{} // guarded by mu: segments of this node's journal that passed a check
	sound map[transport.Segment]struct{} // guarded by mu: staged segments checked since the node started
}

func newStaging(dir string, seam fault.Seam) *staging {
	return &staging{dir: dir, seam: seam, used: time.Now(), good: map[transport.Segment]struct{}{}, sound: map[transport.Segment]struct{}{}}
}

// path is where a segment is staged.
func (s *staging) path(segment transport.Segment) string {
	return filepath.Join(s.dir, fmt.Sprintf("%020d-%x.seg", segment.First, segment.Digest))
}

// has reports whether a segment is staged, which implies that it was checked once.
func (s *staging) has(segment transport.Segment) bool {
	_, err := os.Stat(s.path(segment))
	return err == nil
}

// take reports whether a segment is staged and intact. A segment staged before the node started is checked again,
// because it may be old. A damaged segment is removed so that it is fetched again, and why describes the damage.
func (s *staging) take(ctx context.Context, segment transport.Segment) (sound bool, why, err error) {
	if !s.has(segment) {
		return false, nil, nil
	}
	s.mu.Lock()
	_, known := s.sound[segment]
	s.mu.Unlock()
	if known {
		return true, nil, nil
	}
	_, err = log.CheckSealed(ctx, s.path(segment), event.Position(segment.First), segment.Digest)
	switch {
	case err == nil:
		s.setStagedChecked(segment)
		return true, nil, nil
	case errors.Is(err, store.ErrCorrupt), errors.Is(err, store.ErrFormat):
		return false, err, store.Remove(s.seam, s.path(segment))
	}
	return false, nil, err
}

// setStagedChecked notes that a staged segment was checked.
func (s *staging) setStagedChecked(segment transport.Segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sound[segment] = struct{}{}
}

// use keeps the staged segments from expiring until leave is called.
func (s *staging) use() (leave func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.users--
		s.used = time.Now()
	}
}

// expire removes the staged segments if nobody has used them for ttl.
func (s *staging) expire(now time.Time, ttl time.Duration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users > 0 || now.Sub(s.used) < ttl {
		return nil
	}
	return s.clearLocked()
}

// clear removes all staged segments, unless a transfer is using them.
func (s *staging) clear() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users > 0 {
		return nil
	}
	return s.clearLocked()
}

func (s *staging) clearLocked() error {
	clear(s.sound)
	clear(s.good) // A segment may be damaged by the time of the next transfer.
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return fmt.Errorf("list staged segments: %w", err)
	}
	for _, e := range entries {
		if err := os.RemoveAll(filepath.Join(s.dir, e.Name())); err != nil {
			return fmt.Errorf("remove staged segment: %w", err)
		}
	}
	return nil
}

// isOwnChecked reports whether the journal's own segment was checked before.
func (s *staging) isOwnChecked(segment transport.Segment) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.good[segment]
	return ok
}

func (s *staging) setOwnChecked(segment transport.Segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.good[segment] = struct{}{}
}

// linkFile hard-links an immutable file, or copies it if linking fails. It does not sync the directory.
func linkFile(seam fault.Seam, from, to string) error {
	if err := os.Link(from, to); err == nil || errors.Is(err, os.ErrNotExist) {
		return err
	}
	source, err := os.Open(from)
	if err != nil {
		return fmt.Errorf("open segment: %w", err)
	}
	defer func() { _ = source.Close() }()
	target, err := createStaged(seam, to)
	if err != nil {
		return err
	}
	if _, err := io.Copy(target, source); err != nil {
		return errors.Join(fmt.Errorf("copy segment: %w", err), target.discard())
	}
	return target.finish()
}
