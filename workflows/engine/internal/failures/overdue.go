package failures

import (
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// DelaysTimeout reports whether r is being canceled, and an ancestor that has exceeded its timeout waits for r's end.
// A reset keeps such a cancel. Otherwise r would work on, and the ancestor would be stopped before it has compensated.
func DelaysTimeout(get func(key []byte) ([]byte, error), r *rows.Run) (bool, error) {
	for range limits.MaxOpen {
		if r.Parent == 0 || r.Status != rows.StatusRunning || !r.Is(rows.FlagCanceling) {
			break
		}
		link, err := get(rows.PairKey(rows.KindChild, r.Parent, r.Seq))
		if link == nil || err != nil || !runop.CancelsOnClose(rows.LastNumber(link)) {
			return false, err
		}
		row, err := get(rows.NumberKey(rows.KindRun, r.Parent))
		if row == nil || err != nil {
			return false, err
		}
		if r, err = rows.ParseRun(r.Parent, rows.Clone(row)); err != nil {
			return false, err
		}
		if r.Marked(rows.MarkOverdue) {
			return r.Status == rows.StatusRunning, nil
		}
	}
	return false, nil
}
