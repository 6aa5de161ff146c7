package log

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// Pack compresses the newest sealed segment that is plain, if there is one, and reports whether
// it did. Its records, posting lists and digest stay as they are. A packed copy is written
// beside the file at a pace, read again whole, and renamed over it; until then, and after a
// crash, the plain file counts. Only a segment before the one of durable, the mark of the state
// on disk, is packed: opening the journal may have to write to that one.
//
// Every reader must know packed files before the first call: older versions refuse them. One
// goroutine calls Pack. Damage of the plain file is store.ErrCorrupt. Any other error leaves the
// journal as it was.
func (j *Journal) Pack(ctx context.Context, durable Mark, pace store.Pace) (packed bool, err error) {
	return j.PackAfter(ctx, durable, durable.Last, pace)
}

// PackAfter is Pack, but prefers the oldest plain segment that begins after a position.
func (j *Journal) PackAfter(ctx context.Context, durable Mark, after event.Position, pace store.Pace) (packed bool, err error) {
	j.packing.take()
	defer j.packing.release()
	s := j.current.Load().packable(durable, after)
	if s == nil {
		return false, nil
	}
	start := time.Now()
	replaced, err := j.replace(ctx, *s, nil, pace)
	if err != nil {
		return false, fmt.Errorf("pack segment: %w", err)
	}
	if replaced {
		j.cfg.Logger.Info("packed a segment", "first", uint64(s.header.first), "last", uint64(s.header.last),
			"record_bytes", s.header.bytes, "took", time.Since(start))
	}
	return replaced, nil
}

// Packed returns the packed segments, from the oldest.
func (j *Journal) Packed() []SegmentInfo {
	var infos []SegmentInfo
	for _, s := range j.current.Load().segments {
		if s.header.packed {
			infos = append(infos, infoOf(&s.header))
		}
	}
	return infos
}

// replace puts a packed copy, without hidden records, in the place of a segment's file. It
// reports false if retention takes the segment, or somebody holds a file that events are to be
// erased from.
func (j *Journal) replace(ctx context.Context, s segmentState, hidden *erasable, pace store.Pace) (bool, error) {
	wait := func(ctx context.Context, bytes int) error {
		if j.ending.Load() {
			return store.ErrClosed
		}
		if pace == nil {
			return ctx.Err()
		}
		return pace(ctx, bytes)
	}
	to := s.header
	to.packed = true
	to, err := s.rewrite(to, hidden, func(bytes int) error { return wait(ctx, bytes) })
	if errors.Is(err, errNothingToErase) {
		s.cleaned(hidden.purges)
		return false, nil
	}
	if event.CodeOf(err) == event.CodeCompacted {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	draft := store.TempPath(s.path)
	if err := scrub(ctx, draft, &to, wait); err != nil {
		if errors.Is(err, store.ErrCorrupt) { // of the copy, which says nothing about the segment
			err = fmt.Errorf("read the copy again: %v", err)
		}
		return false, errors.Join(err, store.Remove(j.cfg.Seam, draft))
	}
	replaced, err := j.exchange(segmentState{s.segment, to}, draft, hidden != nil)
	if replaced && hidden != nil {
		s.cleaned(hidden.purges)
	}
	return replaced, err
}

// exchange puts a draft in the place of a segment's file.
func (j *Journal) exchange(s segmentState, draft string, erases bool) (bool, error) {
	j.flushing.Lock()
	defer j.flushing.Unlock()
	if !j.current.Load().has(s.segment) || erases && j.held() {
		return false, store.Remove(j.cfg.Seam, draft)
	}
	if err := store.Rename(j.cfg.Seam, draft, s.path); err != nil {
		return false, fmt.Errorf("replace segment: %w", err)
	}
	j.publish(func(next *snapshot) { next.setHeader(s) })
	if erases {
		j.pool.sets.forget(run{s.header.first, s.header.last})
	}
	return true, s.reopen()
}

// packable returns the segment that PackAfter packs, nil if there is none.
func (s *snapshot) packable(durable Mark, after event.Position) (found *segmentState) {
	for i := range s.segments {
		if h := &s.segments[i].header; h.sealed && !h.packed && h.last < durable.Segment {
			found = &s.segments[i]
			if h.first > after {
				break
			}
		}
	}
	return found
}
