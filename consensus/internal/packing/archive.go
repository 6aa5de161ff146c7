package packing

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// keepUpFactor is how many bytes the rate limiter counts for each byte that is compressed. It counts each byte twice:
// when the byte is written and when it is checked.
const keepUpFactor = 2

// awaitedByArchive returns the oldest segment that cannot be uploaded to the archive yet because it is not compressed.
// It returns false on a follower, because only the leader uploads.
func (p *Packing) awaitedByArchive(state *core.State) (log.SegmentInfo, bool) {
	if !p.archived || !p.Leads() {
		return log.SegmentInfo{}, false
	}
	v := p.Core.View()
	rows, err := v.ArchivedSegments()
	v.Close()
	if err != nil {
		return log.SegmentInfo{}, false // the archiver reports this error
	}
	done := map[event.Position]bool{}
	for _, row := range rows {
		done[row.First] = true
	}
	for _, info := range state.Journal().Packed() {
		done[info.First] = true
	}
	for _, info := range state.Journal().Segments() {
		if info.Sealed && !done[info.First] {
			return info, true
		}
	}
	return log.SegmentInfo{}, false
}

// keepUp returns a rate limiter that lets the compression of a journal segment keep up with new events. A segment with
// n events is compressed before n new events have arrived.
//
// Each new event lets some bytes pass without delay. Only the remaining bytes wait for the normal rate limiter, which
// the caller passes.
func keepUp(segment log.SegmentInfo, last func() event.Position, usual store.Pace) store.Pace {
	perEvent := keepUpFactor * segment.Bytes / int64(segment.Last-segment.First+1)
	start := last()
	var passed int64
	return func(ctx context.Context, bytes int) error {
		if passed >= int64(last()-start)*perEvent {
			return usual(ctx, bytes)
		}
		passed += int64(bytes)
		return ctx.Err()
	}
}
