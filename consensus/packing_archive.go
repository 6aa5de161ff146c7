package consensus

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// keepUpFactor allows for each byte passing the pace twice, as it is written and as it is checked.
const keepUpFactor = 2

// awaitedByArchive returns the oldest segment that the archive lacks because it is not packed. Only
// the leader uploads, so only the leader hurries.
func (p *packing) awaitedByArchive(state *core.State) (log.SegmentInfo, bool) {
	if !p.archived || !p.leads() {
		return log.SegmentInfo{}, false
	}
	v := p.core.View()
	rows, err := v.ArchivedSegments()
	v.Close()
	if err != nil {
		return log.SegmentInfo{}, false // the uploads report it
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

// keepUp returns a pace at which a segment is packed before as many new events have come as it has.
// Each new event lets some bytes pass at once, and only the other bytes wait for the usual pace.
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
