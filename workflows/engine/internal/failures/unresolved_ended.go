package failures

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// EndedState is like FailureState, for a run that has ended. The state machine uses it to count the failed runs that
// retention deletes. All nodes must count alike, so a change to this function needs a feature level.
func EndedState(get func(key []byte) ([]byte, error), r *rows.Run) (run.FailureState, error) {
	switch counts, err := ErrorCounts(get, r); {
	case err != nil:
		return "", err
	case counts && r.Status == rows.StatusTimedOut:
		return run.FailureTimedOut, nil
	case counts:
		return run.FailureFailed, nil
	case r.LeftUnfinished() && !r.Marked(rows.MarkDismissed):
		return run.FailureUnfinished, nil
	}
	return "", nil
}

// ErrorCounts reports whether a run has ended with an error that nobody has dealt with.
func ErrorCounts(get func(key []byte) ([]byte, error), r *rows.Run) (bool, error) {
	if !r.Status.IsFailure() || r.Next != 0 || r.Marked(rows.MarkResolved|rows.MarkExpected) {
		return false, nil
	}
	if r.Marked(rows.MarkOutlives) {
		return true, nil
	}
	return oldErrorCounts(get, r)
}

// KeepFailure marks and indexes a run that has just ended, so that its failure or unfinished work stays listed.
func KeepFailure(tx *core.Tx, r *rows.Run, expected bool) {
	if r.Status.IsFailure() && tx.Feature() >= feature.KeepFailures {
		r.Marks |= rows.MarkOutlives
	}
	if r.Status == rows.StatusFailed && expected {
		r.Marks |= rows.MarkExpected
	}
	if key := UnfinishedIndex(r); key != nil {
		tx.Put(key, []byte{rows.Version})
	}
}
