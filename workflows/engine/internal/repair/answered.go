package repair

import "github.com/edri-io/edri/internal/format/feature"

// After a retry, the code asks again for its open operations. An outcome that is already known is recorded before that
// request, and the cluster then ignores the request:
//
//	reset (a retry)   child.completed   code.called   child.started
//
// A reset to a point between the outcome and the request makes the new run send the request. The cluster must ignore it
// there too. Otherwise the work would start again, although nothing waits for it.

// closeAnswered marks such operations as ended. It returns the numbers of the operations that a reset asks for again.
func (p *planner) closeAnswered(open *openWork) (seqs []uint64) {
	if p.v.Feature < feature.ResetKeepsWaits {
		return nil
	}
	for _, o := range open.sorted() {
		o.closed = o.closed || o.answered
		if o.answered && o.askedAgain {
			seqs = append(seqs, o.seq)
		}
	}
	return seqs
}
