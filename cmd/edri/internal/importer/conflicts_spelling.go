package importer

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/readrights"
)

// maxConflictDistance is the distance in positions up to which two conflicting events share one read.
const maxConflictDistance = 64

// acceptSpellings turns conflicts into duplicates if the stored event differs only in the spelling of its JSON data.
// For example, a spreadsheet program saves 6.50 as 6.5. The cluster compares hashes, so it cannot see that.
func (sd *sender) acceptSpellings(ctx context.Context, lines []line, results []client.OpResult) error {
	if sd.openRead == nil {
		return nil
	}
	conflicts := map[event.Position][]int{}
	for i, r := range results {
		if e := r.Err; e != nil && e.Code == event.CodeIDConflict && e.Position > 0 {
			conflicts[e.Position] = append(conflicts[e.Position], i)
		}
	}
	for left := slices.Sorted(maps.Keys(conflicts)); len(left) > 0; {
		n := 1
		for n < len(left) && left[n]-left[n-1] <= maxConflictDistance {
			n++
		}
		r := sd.openRead(readrights.WithNone(ctx), client.Query{From: left[0], To: left[n-1], Consistency: client.AllowStale, MinPosition: left[n-1]})
		r.OnWarning(func(string) {}) // A conflict with a deleted or hidden event remains a conflict.
		for r.Next() {
			stored := r.Event()
			for _, i := range conflicts[stored.Position] {
				if lines[i].isSpellingOf(&stored) {
					results[i] = client.OpResult{Appended: client.Appended{Position: stored.Position, Duplicate: true}}
				}
			}
		}
		if code := event.CodeOf(r.Err()); r.Err() != nil && code != event.CodeCompacted && code != event.CodeDenied {
			return r.Err()
		}
		left = left[n:]
	}
	return nil
}

// isSpellingOf compares a line with a stored event. It ignores whether an event has or lacks the content type
// application/json. Parquet files do not record that difference.
func (l *line) isSpellingOf(stored *event.Recorded) bool {
	stream, e, _ := l.op.Appends()
	if e.DataContentType+stored.DataContentType == "application/json" {
		e.DataContentType = stored.DataContentType
	}
	if event.IsJSONType(e.DataContentType) && filter.CanonicalJSON(e.Data) == filter.CanonicalJSON(stored.Data) {
		e.Data = stored.Data
	}
	return e.Fingerprint() == stored.Fingerprint() && cmp.Or(stream, e.Subject, e.Source) == stored.Stream
}
