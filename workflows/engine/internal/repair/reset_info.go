package repair

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// ResetInfo holds the data from a run's history that the reset operation needs.
type ResetInfo struct {
	Number  uint64
	Through event.Revision // the last revision of the run's history
	// Signals lists the signals after the reset point, including unhandled signals. It is empty if the reset drops
	// signals.
	Signals []run.Signal
	// Children holds the results of children that completed although the run was canceled. It is set only for a reset
	// to just before the cancel. These children are not started again.
	Children []string
}

// maxResetBytes limits the signals and child results that a reset copies from the history, so that they fit in one
// commit. Pending signals, which are not in the history yet, do not count.
const maxResetBytes = 4<<20 - 128<<10

// ResetInfoOf collects the ResetInfo for a reset of a run to a revision. Number 0 means the latest run with the id. It
// returns too_large if the signals do not fit in a reset. It returns invalid if the revision is beyond the history, or
// if the code had already ended there.
func ResetInfoOf(v *core.View, id string, number uint64, revision event.Revision, drop bool) (ResetInfo, error) {
	r, err := rows.FindRun(v, rows.Target{ID: []byte(id), Number: number})
	if err != nil {
		return ResetInfo{}, err
	}
	info := ResetInfo{Number: r.Number, Through: r.History[len(r.History)-1].To}
	if revision > info.Through {
		return ResetInfo{}, event.Errorf(event.CodeInvalid, "revision %d: the history of run %s ends at %d", revision, r.Name(), info.Through)
	}
	size := 0
	children := map[uint64]bool{} // the children that were started up to the revision
	isFirst, beforeCancel := true, false
	err = history.EachEvent(v, r, func(at event.Revision, e *event.Event) error {
		kind := strings.TrimPrefix(e.Type, run.HistoryPrefix)
		if at <= revision {
			if r.Status != rows.StatusRunning && ends[kind] {
				return event.Errorf(event.CodeInvalid, "revision %d: run %s had ended by then, at %d", revision, r.Name(), at)
			}
			if kind == run.KindChildStarted {
				seq, _ := history.SeqOf(e.Data)
				children[seq] = true
			}
			return nil
		}
		beforeCancel = beforeCancel || isFirst && kind == run.KindCancelRequested
		isFirst = false
		if seq, _ := history.SeqOf(e.Data); beforeCancel && kind == run.KindChildCompleted && children[seq] {
			info.Children = append(info.Children, string(e.Data))
			size += len(e.Data)
			if size > maxResetBytes {
				return event.TooLarge(fmt.Sprintf("results of children of run %s after revision %d in bytes", r.Name(), revision), int64(size), maxResetBytes)
			}
			return nil
		}
		if drop {
			return nil
		}
		s, ok, err := signalIn(e)
		if err != nil || !ok {
			return err
		}
		info.Signals = append(info.Signals, s)
		switch size += len(s.Name) + len(s.Input); {
		case size > maxResetBytes:
			return event.TooLarge(fmt.Sprintf("signals of run %s after revision %d in bytes", r.Name(), revision), int64(size), maxResetBytes)
		case len(info.Signals) > limits.MaxUnreceived:
			return event.TooLarge(fmt.Sprintf("number of signals of run %s after revision %d", r.Name(), revision), int64(len(info.Signals)), limits.MaxUnreceived)
		}
		return nil
	})
	if err != nil {
		return ResetInfo{}, err
	}
	return info, nil
}

// ends holds the kinds of events with which a workflow's code ends its run.
var ends = map[string]bool{
	run.KindCompleted: true, run.KindFailed: true, run.KindCanceled: true, run.KindContinued: true,
}

// signalIn returns the signal that an event of a history is about.
func signalIn(e *event.Event) (run.Signal, bool, error) {
	data := e.Data
	switch e.Type {
	case run.HistoryPrefix + run.KindSignal:
	case run.HistoryPrefix + run.KindUnhandled:
		kind := jsonread.Member(data, "kind")
		if kind.Kind != '"' || kind.Text() != run.KindSignal {
			return run.Signal{}, false, nil
		}
		data = jsonread.Member(data, "data").Raw
	default:
		return run.Signal{}, false, nil
	}
	s, err := runop.ParseSignal(data)
	return run.Signal{Name: string(s.Name), Input: s.Input}, err == nil, err
}
