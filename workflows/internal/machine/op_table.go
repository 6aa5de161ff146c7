package machine

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/internal/format/run"
)

// opTable has the operations that the workflow's code has asked for.
type opTable struct {
	open map[uint64]*Op // the operations that are not done, by sequence number
	last uint64         // the number of the latest operation
}

func (t *opTable) nextSeq() uint64 {
	t.last++
	return t.last
}

func (t *opTable) hasOp(f func(*Op) bool) bool {
	for _, o := range t.open {
		if f(o) {
			return true
		}
	}
	return false
}

// openSteps returns the steps that have no result yet, ordered by sequence number.
func (t *opTable) openSteps() []*Op {
	var found []*Op
	for _, seq := range slices.Sorted(maps.Keys(t.open)) {
		if o := t.open[seq]; o.kind == opStep {
			found = append(found, o)
		}
	}
	return found
}

func (t *opTable) hasWorkAfter(seq uint64) bool {
	for _, o := range t.open {
		if o.seq > seq && o.kind != opTimer {
			return true
		}
	}
	return false
}

// lacksStep reports whether the given inputs have the result of a step for which the workflow's code has not asked yet.
func (t *opTable) lacksStep(inputs []recorded) bool {
	return slices.ContainsFunc(inputs, func(r recorded) bool {
		isResult := r.kind == run.KindStepCompleted || r.kind == run.KindStepFailed || r.kind == run.KindStepHeartbeat || r.kind == run.KindStepResolved
		return isResult && identityOf(r.data).Seq > t.last
	})
}
