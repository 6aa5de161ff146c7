package consensus

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// keepUpFactor is how much faster than the log grows a leader packs for the archive. Each byte passes
// the pace twice, as it is written and checked, and the work itself takes time too.
const keepUpFactor = 3

// awaitedByArchive returns the position before the oldest segment that the archive lacks because it
// is not packed. Only the leader uploads, so only the leader hurries.
func (p *packing) awaitedByArchive(state *core.State) (after event.Position, ok bool) {
	if !p.archived || !p.leads() {
		return 0, false
	}
	v := p.core.View()
	rows, err := v.ArchivedSegments()
	v.Close()
	if err != nil {
		return 0, false // the uploads report it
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
			return info.First - 1, true
		}
	}
	return 0, false
}

// keepUpRate is packRateOf, but at least as fast as events came in the last second.
func (p *packing) keepUpRate(state *core.State) func() int64 {
	usual := packRateOf(state)
	measured, index := time.Now(), state.Meta().Index
	growth := int64(packRate / keepUpFactor) // of the log, in bytes a second
	return func() int64 {
		if elapsed := time.Since(measured); elapsed >= time.Second {
			growth = int64(float64(p.files.log.BytesSince(index)) / elapsed.Seconds())
			measured, index = time.Now(), state.Meta().Index
		}
		return max(usual(), keepUpFactor*growth)
	}
}
