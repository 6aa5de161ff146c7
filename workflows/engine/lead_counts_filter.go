package engine

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/listing"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// CountMatching counts the runs that ListVisible would list, by workflow and then by status. It reads at most 100,000
// runs. The second result is false if it stopped at that limit.
func CountMatching(v *core.View, now time.Time, hides func(workflow string) bool, filter string) (counts []RunCount, complete bool, err error) {
	found := map[RunCount]uint64{}
	l := &listing.Lister{View: v, Now: now, Hides: hides, Limit: math.MaxInt, MaxRows: maxCounted, Take: func(r *rows.Run) (int, error) {
		found[RunCount{Type: string(r.Type), Status: rows.Statuses[r.Status], Paused: r.Status == rows.StatusRunning && r.Is(rows.FlagPaused)}]++
		return 0, nil
	}}
	more, err := l.List(filter, "")
	if err != nil {
		return nil, false, err
	}
	for c, runs := range found {
		c.Runs = runs
		counts = append(counts, c)
	}
	slices.SortFunc(counts, func(a, b RunCount) int {
		byStatus := slices.Index(rows.Statuses[:], a.Status) - slices.Index(rows.Statuses[:], b.Status)
		return cmp.Or(cmp.Compare(a.Type, b.Type), byStatus, cmp.Compare(rows.BoolByte(a.Paused), rows.BoolByte(b.Paused)))
	})
	return counts, more == "", nil
}
