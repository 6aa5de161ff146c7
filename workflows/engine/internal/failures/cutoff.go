package failures

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// FailedAfter reports whether a run's failure has begun after a cut-off. The stamp is the failure's Unresolved.Time.
// That stamp decides, unless it is 0 or equals that of the cut-off. Only then is the history read.
func FailedAfter(v *core.View, number uint64, stamp int64, cutoff run.BulkCutoff) (bool, error) {
	switch {
	case cutoff == run.BulkCutoff{}:
		return false, nil
	case stamp != 0 && stamp != cutoff.Stamp:
		return stamp > cutoff.Stamp, nil
	}
	r, err := rows.IfKnown(rows.ViewRun(v, number))
	if r == nil {
		return false, err
	}
	if changed, err := changedAfter(v, r, cutoff); !changed || err != nil {
		return false, err
	}
	failing, err := FirstFailing(v, number)
	if err != nil {
		return false, err
	}
	var late, hasFailed bool
	err = history.EachRecord(v, r, func(at *log.Record, e *event.Event) error {
		kind := strings.TrimPrefix(e.Type, run.HistoryPrefix)
		// Only the first failure of a step counts, because its further attempts belong to the same failure.
		first := !hasFailed && isFailedAttempt(kind, e.Data) && jsonread.NumberOf(e.Data, "seq") == failing.Seq
		hasFailed = hasFailed || first
		if first || kind == run.KindPaused || r.Status != rows.StatusRunning {
			late = isAfter(at, cutoff)
		}
		return nil
	})
	return late, err
}

// changedAfter reports whether the history stream of a run has an event after the cut-off. It spares most runs the
// reading of their whole history.
func changedAfter(v *core.View, r *rows.Run, cutoff run.BulkCutoff) (bool, error) {
	records := v.Journal().Read(log.Query{Stream: run.HistoryStream(string(r.ID)), From: r.Pin, Reverse: true})
	defer records.Close()
	if !records.Next() {
		return false, records.Err()
	}
	last := records.Record()
	return isAfter(&last, cutoff), nil
}

func isAfter(at *log.Record, cutoff run.BulkCutoff) bool {
	if at.Stamp != cutoff.Stamp {
		return at.Stamp > cutoff.Stamp
	}
	return cutoff.Position != 0 && at.Position > cutoff.Position
}

// isFailedAttempt reports whether a history event records a failed attempt of a step or a request.
func isFailedAttempt(kind string, data []byte) bool {
	return kind == run.KindStepFailed || kind == run.KindTimerSet && jsonread.Member(data, "failed").Kind != 0
}
