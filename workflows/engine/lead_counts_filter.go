package engine

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
)

// CountMatching counts the runs that ListVisible would list, by workflow and then by status. It reads at
// most 100,000 runs. complete is false if that was not enough.
func CountMatching(v *core.View, now time.Time, hides func(workflow string) bool, filter string) (counts []RunCount, complete bool, err error) {
	found := map[RunCount]uint64{}
	l := &lister{v: v, now: now, hides: hides, limit: math.MaxInt, most: maxCounted, take: func(r *run) (int, error) {
		found[RunCount{Type: string(r.typ), Status: statuses[r.status], Paused: r.status == statusRunning && r.is(flagPaused)}]++
		return 0, nil
	}}
	more, err := l.list(filter, "")
	if err != nil {
		return nil, false, err
	}
	for c, runs := range found {
		c.Runs = runs
		counts = append(counts, c)
	}
	slices.SortFunc(counts, func(a, b RunCount) int {
		byStatus := slices.Index(statuses[:], a.Status) - slices.Index(statuses[:], b.Status)
		return cmp.Or(cmp.Compare(a.Type, b.Type), byStatus, cmp.Compare(flag(a.Paused), flag(b.Paused)))
	})
	return counts, more == "", nil
}
