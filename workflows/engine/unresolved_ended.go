package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
)

// endedState is failureState for a run that has ended. Apply counts forgotten failures by it, so a change needs a feature level.
func endedState(get func(key []byte) ([]byte, error), r *run) (workflows.FailureState, error) {
	switch counts, err := errorCounts(get, r); {
	case err != nil:
		return "", err
	case counts && r.status == statusTimedOut:
		return workflows.FailureTimedOut, nil
	case counts:
		return workflows.FailureFailed, nil
	case r.leftUnfinished() && !r.marked(markDismissed):
		return workflows.FailureUnfinished, nil
	}
	return "", nil
}

// errorCounts reports whether a run has ended with an error that nobody has dealt with.
func errorCounts(get func(key []byte) ([]byte, error), r *run) (bool, error) {
	if !r.status.isFailure() || r.next != 0 || r.marked(markResolved|markExpected) {
		return false, nil
	}
	if r.marked(markOutlives) {
		return true, nil
	}
	return oldErrorCounts(get, r)
}

// oldErrorCounts is errorCounts for a run that failed below feature.KeepFailures.
func oldErrorCounts(get func(key []byte) ([]byte, error), r *run) (bool, error) {
	// It has ended below feature.KeepFailures.
	last, err := get(nameKey(kindID, r.id))
	if len(last) != 8 || second(last) != r.number {
		return false, err
	}
	if r.parent == 0 || !r.key.IsZero() {
		return true, nil
	}
	// It may have ended before children got markResolved.
	row, err := get(numberKey(kindRun, r.parent))
	if row == nil || err != nil {
		return false, err
	}
	parent, err := parseRun(r.parent, row)
	return parent.ended != 0 && parent.ended < r.ended, err
}

// keepFailure notes what a run that has just ended leaves unresolved.
func keepFailure(tx *core.Tx, r *run, expected bool) {
	if r.status.isFailure() && tx.Feature() >= feature.KeepFailures {
		r.marks |= markOutlives
	}
	if r.status == statusFailed && expected {
		r.marks |= markExpected
	}
	if key := unfinishedIndex(r); key != nil {
		tx.Put(key, []byte{rowVersion})
	}
}

// supersede is called before the last run of an id gets a later one. resolves says that the new run repeats its work.
func (x *execution) supersede(last uint64, resolves bool) error {
	if x.tx.Feature() < feature.KeepFailures {
		return nil
	}
	r, err := x.Run(last)
	if r == nil || err != nil {
		return err
	}
	if counts, err := errorCounts(x.tx.Get, r); !counts || err != nil {
		return err
	}
	r.dirty = true
	r.marks |= markOutlives
	if resolves {
		r.marks |= markResolved
	}
	return nil
}
