package snapshot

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

// StagedTTL is how long the segments of a failed snapshot transfer are kept for another attempt.
const StagedTTL = time.Hour

// Staging keeps the journal segments that were downloaded for a snapshot, until a snapshot is installed. If a transfer
// is interrupted, the next attempt reuses them, even after a restart or a change of leader.
//
//	staging/segments/00000000000000812345-DIGEST.seg      checked and synced
//	staging/segments/00000000000000812345-DIGEST.seg.tmp  being fetched
//
// These files are hard-linked into the directory of the received state, which is safe because they never change.
// Opening a state writes only to its last journal segment, and each state has its own copy of that segment.
type Staging struct {
	dir  string
	seam fault.Seam

	mu    sync.Mutex
	users int                            // guarded by mu: number of snapshot transfers in progress
	used  time.Time                      // guarded by mu: when the last snapshot transfer ended
	good  map[transport.Segment]struct{} // guarded by mu: segments of this node's journal that passed a check
	sound map[transport.Segment]struct{} // guarded by mu: downloaded segments checked since the node started
}

// NewStaging returns a Staging that keeps its segments in dir.
func NewStaging(dir string, seam fault.Seam) *Staging {
	return &Staging{dir: dir, seam: seam, used: time.Now(), good: map[transport.Segment]struct{}{}, sound: map[transport.Segment]struct{}{}}
}

// Path returns the path at which a downloaded journal segment is kept.
func (s *Staging) Path(segment transport.Segment) string {
	return filepath.Join(s.dir, fmt.Sprintf("%020d-%x.seg", segment.First, segment.Digest))
}

// has reports whether a journal segment has been downloaded. Such a segment passed a check when it arrived.
func (s *Staging) has(segment transport.Segment) bool {
	_, err := os.Stat(s.Path(segment))
	return err == nil
}

// Take reports whether a journal segment is already downloaded and intact. A segment downloaded before the node started
// is checked again, because it may be old. A damaged segment is removed so that it is fetched again. The second result
// then describes the damage.
func (s *Staging) Take(ctx context.Context, segment transport.Segment) (sound bool, why, err error) {
	if !s.has(segment) {
		return false, nil, nil
	}
	s.mu.Lock()
	_, known := s.sound[segment]
	s.mu.Unlock()
	if known {
		return true, nil, nil
	}
	_, err = log.CheckSealed(ctx, s.Path(segment), event.Position(segment.First), segment.Digest)
	switch {
	case err == nil:
		s.SetStagedChecked(segment)
		return true, nil, nil
	case errors.Is(err, store.ErrCorrupt), errors.Is(err, store.ErrFormat):
		return false, err, store.Remove(s.seam, s.Path(segment))
	}
	return false, nil, err
}

// SetStagedChecked records that a downloaded segment is intact, so that it need not be checked again.
func (s *Staging) SetStagedChecked(segment transport.Segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sound[segment] = struct{}{}
}

// Use keeps the downloaded segments from being removed, until the returned function is called.
func (s *Staging) Use() (leave func()) {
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

// Expire removes the downloaded segments if no snapshot transfer has used them for the given duration.
func (s *Staging) Expire(now time.Time, ttl time.Duration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users > 0 || now.Sub(s.used) < ttl {
		return nil
	}
	return s.clearLocked()
}

// Clear removes all downloaded segments, unless a snapshot transfer is using them.
func (s *Staging) Clear() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users > 0 {
		return nil
	}
	return s.clearLocked()
}

func (s *Staging) clearLocked() error {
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

// IsOwnChecked reports whether this node's own copy of a journal segment has already passed a check for corruption.
func (s *Staging) IsOwnChecked(segment transport.Segment) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.good[segment]
	return ok
}

// SetOwnChecked records that a segment of this node's journal has passed its check.
func (s *Staging) SetOwnChecked(segment transport.Segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.good[segment] = struct{}{}
}

// LinkFile hard-links an immutable file, or copies it if linking fails. It does not sync the directory.
func LinkFile(seam fault.Seam, from, to string) error {
	if err := os.Link(from, to); err == nil || errors.Is(err, os.ErrNotExist) {
		return err
	}
	source, err := os.Open(from)
	if err != nil {
		return fmt.Errorf("open segment: %w", err)
	}
	defer func() { _ = source.Close() }()
	target, err := CreateStaged(seam, to)
	if err != nil {
		return err
	}
	if _, err := io.Copy(target, source); err != nil {
		return errors.Join(fmt.Errorf("copy segment: %w", err), target.Discard())
	}
	return target.Finish()
}
