package repair

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// ResetInfo has the facts about a run that its reset must name.
type ResetInfo struct {
	Number  uint64
	Through event.Revision // where its history ends
	// Signals are those that are in the history after a revision, also as unhandled; none, if
	// they are to be dropped.
	Signals []workflows.Signal
	// Children are the ends of children that completed although the run was canceled, where it is
	// reset to right before that: they are not started again.
	Children []string
}

// maxResetBytes is about the room of a commit: that of a reset has the signals after the
// revision. Those that the run has not consumed are not in it.
const maxResetBytes = 4<<20 - 128<<10

// ResetInfoOf collects the ResetInfo for a reset of a run to a revision: number 0 is the last of
// the id. Where the signals are more than a reset can take it is too_large. A revision beyond
// the history is invalid, and one at which the code has ended: it has nothing to go on with.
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
	children := map[uint64]bool{} // that the code had asked for by then
	isFirst, beforeCancel := v.Feature >= feature.RepairRuns, false
	err = history.EachEvent(v, r, func(at event.Revision, e *event.Event) error {
		kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
		if at <= revision {
			if r.Status != rows.StatusRunning && ends[kind] {
				return event.Errorf(event.CodeInvalid, "revision %d: run %s had ended by then, at %d", revision, r.Name(), at)
			}
			if kind == workflows.KindChildStarted {
				seq, _ := history.SeqOf(e.Data)
				children[seq] = true
			}
			return nil
		}
		beforeCancel = beforeCancel || isFirst && kind == workflows.KindCancelRequested
		isFirst = false
		if seq, _ := history.SeqOf(e.Data); beforeCancel && kind == workflows.KindChildCompleted && children[seq] {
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

// ends are the kinds of the last that a workflow's code asks for.
var ends = map[string]bool{
	workflows.KindCompleted: true, workflows.KindFailed: true, workflows.KindCanceled: true, workflows.KindContinued: true,
}

// signalIn returns the signal that an event of a history is about.
func signalIn(e *event.Event) (workflows.Signal, bool, error) {
	data := e.Data
	switch e.Type {
	case workflows.HistoryPrefix + workflows.KindSignal:
	case workflows.HistoryPrefix + workflows.KindUnhandled:
		kind := jsonread.Member(data, "kind")
		if kind.Kind != '"' || kind.Text() != workflows.KindSignal {
			return workflows.Signal{}, false, nil
		}
		data = jsonread.Member(data, "data").Raw
	default:
		return workflows.Signal{}, false, nil
	}
	s, err := runop.ParseSignal(data)
	return workflows.Signal{Name: string(s.Name), Input: s.Input}, err == nil, err
}
