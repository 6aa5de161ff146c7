package repair

import (
	"slices"

	"github.com/edri-io/edri/internal/format/feature"
)

// After a retry, the code asks again for its open operations. An outcome that is already known is recorded before that
// request, and the cluster then ignores the request:
//
//	reset (a retry)   child.completed   code.called   child.started
//
// So such a request does not open the operation again. A later repair may cut the history between the outcome and the
// request. The new run then sends the request, and the cluster must ignore it there too. Otherwise the work would start
// again, although nothing waits for it.

// answered returns the operations that have ended, and that the new run still asks for.
func (w *openWork) answered() []*operation {
	return slices.DeleteFunc(w.sorted(), func(o *operation) bool { return !o.closed || !o.answered || !o.askedAgain })
}

// keepAnswered returns the numbers of the answered operations, which a reset must not start. Below the feature level
// for that, it marks them as open, so that the plan lists them as repeated.
func (p *planner) keepAnswered(open *openWork) (seqs []uint64) {
	for _, o := range open.answered() {
		if p.v.Feature >= feature.ResetKeepsWaits {
			seqs = append(seqs, o.seq)
		} else {
			o.closed = false
		}
	}
	return seqs
}
