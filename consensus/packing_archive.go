package consensus

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// keepUpFactor is 2 because the rate limiter counts each byte twice: when it is written and when it is checked.
const keepUpFactor = 2

// awaitedByArchive returns the oldest segment that cannot be uploaded yet because it is not compressed. It returns
// false on a follower, because only the leader uploads.
func (p *packing) awaitedByArchive(state *core.State) (log.SegmentInfo, bool) {
	if !p.archived || !p.leads() {
		return log.SegmentInfo{}, false
	}
	v := p.core.View()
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

// keepUp returns a rate limiter that lets compression keep up with new events. The segment is finished before the same
// number of new events has arrived. Each new event lets some bytes pass without delay, and only the remaining bytes
// wait for the usual limiter.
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
