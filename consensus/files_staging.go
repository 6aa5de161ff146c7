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

// staging keeps the journal segments that were downloaded for a snapshot, until a snapshot is installed. If a transfer
// is interrupted, the next attempt reuses them, even after a restart or a change of leader.
//
//	staging/segments/00000000000000812345-DIGEST.seg      checked and synced
//	staging/segments/00000000000000812345-DIGEST.seg.tmp  being fetched
//
// These files are hard-linked into the directory of the received state, which is safe because they never change.
// Opening a state writes only to its last journal segment, and each state has its own copy of that segment.
type staging struct {
	dir  string
	seam fault.Seam

	mu    sync.Mutex
	users int                            // guarded by mu: number of snapshot transfers in progress
	used  time.Time                      // guarded by mu: when the last snapshot transfer ended
	good  map[transport.Segment]struct{} // guarded by mu: segments of this node's journal that passed a check
	sound map[transport.Segment]struct{} // guarded by mu: downloaded segments checked since the node started
}

func newStaging(dir string, seam fault.Seam) *staging {
	return &staging{dir: dir, seam: seam, used: time.Now(), good: map[transport.Segment]struct{}{}, sound: map[transport.Segment]struct{}{}}
}

// path returns the path at which a downloaded journal segment is kept.
func (s *staging) path(segment transport.Segment) string {
	return filepath.Join(s.dir, fmt.Sprintf("%020d-%x.seg", segment.First, segment.Digest))
}

// has reports whether a journal segment has been downloaded. Such a segment passed a check when it arrived.
func (s *staging) has(segment transport.Segment) bool {
	_, err := os.Stat(s.path(segment))
	return err == nil
}

// take reports whether a journal segment is already downloaded and intact. A segment downloaded before the node started
// is checked again, because it may be old. A damaged segment is removed so that it is fetched again. The second result
// then describes the damage.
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

// setStagedChecked records that a downloaded segment is intact, so that it need not be checked again.
func (s *staging) setStagedChecked(segment transport.Segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sound[segment] = struct{}{}
}

// use keeps the downloaded segments from being removed, until the returned function is called.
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

// expire removes the downloaded segments if no snapshot transfer has used them for the given duration.
func (s *staging) expire(now time.Time, ttl time.Duration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users > 0 || now.Sub(s.used) < ttl {
		return nil
	}
	return s.clearLocked()
}

// clear removes all downloaded segments, unless a snapshot transfer is using them.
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
	clear(s.good) // Forget these checks too: a segment may be damaged by the time of the next transfer.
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

// isOwnChecked reports whether this node's own copy of a journal segment has already passed a check for corruption.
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
