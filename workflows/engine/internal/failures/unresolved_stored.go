package failures

import (
	"bytes"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// oldErrorCounts reports whether a run's error still needs attention. It serves runs that failed before the cluster
// reached the level feature.KeepFailures.
func oldErrorCounts(get func(key []byte) ([]byte, error), r *rows.Run) (bool, error) {
	// Such a failure counts only while the run is the latest run with its id.
	last, err := get(rows.NameKey(rows.KindID, r.ID))
	if len(last) != 8 || rows.LastNumber(last) != r.Number {
		return false, err
	}
	if r.Parent == 0 || !r.Key.IsZero() {
		return true, nil
	}
	// Older releases did not record that a parent had received its child's failure (rows.MarkResolved). So the failure
	// needs attention only if the parent ended first.
	row, err := get(rows.NumberKey(rows.KindRun, r.Parent))
	if row == nil || err != nil {
		return false, err
	}
	parent, err := rows.ParseRun(r.Parent, row)
	return parent.Ended != 0 && parent.Ended < r.Ended, err
}

// IsDismissed reports whether a person has dismissed a run. Below feature.RepairRisks, only the text in the run's
// Details.Note records that.
func IsDismissed(v *core.View, r *rows.Run) (bool, error) {
	if r.Marked(rows.MarkDismissed) || !r.Marked(rows.MarkResolved) {
		return r.Marked(rows.MarkDismissed), nil
	}
	row, err := v.Get(rows.Table, rows.NumberKey(rows.KindDetails, r.Number))
	if err != nil {
		return false, err
	}
	d, err := rows.ParseDetails(row)
	return bytes.HasPrefix(d.Note, []byte(DismissedBy)), err
}
