package log

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

const (
	// reclaimedPart is the part of a segment that must be deleted for it to be written anew: a quarter.
	reclaimedPart = 4
	// maxMeasured is how many files one Reclaim reads to find their deleted events. After a start, that is to do for
	// all files that have any.
	maxMeasured = 32
)

// Reclaim gives back the space of deleted events. It writes one segment anew, as Erase does, and reports whether it
// did. A segment is due if a quarter of its bytes are purged singly, or if rules have passed the whole segment and ended
// a quarter of its events. It must lie before the segment of durable, the mark of the state on disk.
func (j *Journal) Reclaim(ctx context.Context, durable Mark, pace store.Pace) (more bool, err error) {
	j.packing.take()
	defer j.packing.release()
	snapshot := j.current.Load()
	if snapshot.purges == nil || j.held() {
		return false, nil
	}
	due, err := snapshot.wasteful(durable)
	if len(due) == 0 || err != nil {
		return false, err
	}
	j.backlog.Store(int64(len(due)))
	defer j.backlog.Store(0)
	s, hidden, start := due[len(due)-1], snapshot.erasable(), time.Now()
	if !s.waste.ruled {
		// Purged streams stay until an erasure, because a search for what a reader has lost still looks at them.
		hidden.purges = hidden.purges.withoutStreams()
	}
	replaced, err := j.replace(ctx, s, hidden, pace)
	if err != nil {
		return false, fmt.Errorf("reclaim space: %w", err)
	}
	if replaced {
		j.cfg.Logger.Info("gave the space of ended events back", "first", uint64(s.header.first), "last", uint64(s.header.last),
			"took", time.Since(start))
	}
	return replaced, nil
}

// wasteful returns the segments that Reclaim is to write anew, from the newest.
func (s *snapshot) wasteful(durable Mark) (due []segmentState, err error) {
	measured := 0
	for _, segment := range slices.Backward(s.segments) {
		if !segment.header.sealed || segment.header.last >= durable.Segment || segment.header.last < s.first() {
			continue
		}
		if measured < maxMeasured {
			read, err := segment.measure(s.purges)
			if event.CodeOf(err) == event.CodeCompacted {
				continue // retention takes it
			}
			if err != nil {
				return nil, fmt.Errorf("look for deleted events: %w", err)
			}
			if read {
				measured++
			}
		}
		if segment.waste.due() {
			due = append(due, segment)
		}
	}
	return due, nil
}

// Backlog returns how many segments the running Erase or Reclaim has found to write anew, and 0 if none runs.
func (j *Journal) Backlog() int { return int(j.backlog.Load()) }
