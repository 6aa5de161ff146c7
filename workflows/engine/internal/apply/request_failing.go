package apply

import (
	"slices"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A request that is retried is listed among the failing steps of its run. The worker decides about the retry, and
// describes the failure in the record of the retry's timer (run.TimerRecord).

// noteRequest examines a new history event, and updates the row of a failing request.
func (x *execution) noteRequest(r *rows.Run, kind string, data []byte) error {
	if x.tx.Feature() < feature.FailingRequests {
		return nil
	}
	switch kind {
	case run.KindTimerSet:
		failed := jsonread.Member(data, "failed").Raw
		if len(failed) == 0 {
			return nil
		}
		f := failures.FailingStep{
			Seq: jsonread.NumberOf(data, "seq"), Attempts: jsonread.NumberOf(failed, "attempt"),
			Name: history.CutText(jsonread.TextIn(failed, "name")), Error: history.CutText(jsonread.TextIn(failed, "error")),
		}
		failures.PutFailing(x.tx, r, f)
		x.tx.Note(note.Step{Number: r.Number, Seq: f.Seq, Again: true, Attempt: f.Attempts})
		x.endedRequests = slices.DeleteFunc(x.endedRequests, func(seq uint64) bool { return seq == f.Seq })
	case run.KindResponse, run.KindRequestExpired, run.KindRequestDropped:
		if r.Marked(rows.MarkFailing) {
			seq := jsonread.NumberOf(data, "seq")
			x.endedRequests = append(x.endedRequests, seq)
			return failures.DropFailing(x.tx, r, seq)
		}
	}
	return nil
}

// noteEndedRequests tells the leader about the requests that a commit has not retried. The alarm for a failing request
// thus counts the time from its first failure.
func (x *execution) noteEndedRequests(r *rows.Run) {
	for _, seq := range x.endedRequests {
		x.tx.Note(note.Step{Number: r.Number, Seq: seq})
	}
	x.endedRequests = nil
}
