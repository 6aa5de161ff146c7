package engine

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
)

// resetFacts has the facts about a run that its reset must name.
type resetFacts struct {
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

// resetFactsOf collects the resetFacts for a reset of a run to a revision: number 0 is the last of
// the id. Where the signals are more than a reset can take it is too_large. A revision beyond
// the history is invalid, and one at which the code has ended: it has nothing to go on with.
func resetFactsOf(v *core.View, id string, number uint64, revision event.Revision, drop bool) (resetFacts, error) {
	r, err := findRun(v, target{[]byte(id), number})
	if err != nil {
		return resetFacts{}, err
	}
	info := resetFacts{Number: r.number, Through: r.history[len(r.history)-1].To}
	if revision > info.Through {
		return resetFacts{}, event.Errorf(event.CodeInvalid, "revision %d: the history of run %s ends at %d", revision, r.name(), info.Through)
	}
	size := 0
	children := map[uint64]bool{} // that the code had asked for by then
	isFirst, beforeCancel := v.Feature >= feature.RepairRuns, false
	err = eachEvent(v, r, func(at event.Revision, e *event.Event) error {
		kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
		if at <= revision {
			if r.status != statusRunning && ends[kind] {
				return event.Errorf(event.CodeInvalid, "revision %d: run %s had ended by then, at %d", revision, r.name(), at)
			}
			if kind == workflows.KindChildStarted {
				seq, _ := seqOf(e.Data)
				children[seq] = true
			}
			return nil
		}
		beforeCancel = beforeCancel || isFirst && kind == workflows.KindCancelRequested
		isFirst = false
		if seq, _ := seqOf(e.Data); beforeCancel && kind == workflows.KindChildCompleted && children[seq] {
			info.Children = append(info.Children, string(e.Data))
			size += len(e.Data)
			if size > maxResetBytes {
				return event.TooLarge(fmt.Sprintf("results of children of run %s after revision %d in bytes", r.name(), revision), int64(size), maxResetBytes)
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
			return event.TooLarge(fmt.Sprintf("signals of run %s after revision %d in bytes", r.name(), revision), int64(size), maxResetBytes)
		case len(info.Signals) > maxUnreceived:
			return event.TooLarge(fmt.Sprintf("number of signals of run %s after revision %d", r.name(), revision), int64(len(info.Signals)), maxUnreceived)
		}
		return nil
	})
	if err != nil {
		return resetFacts{}, err
	}
	return info, nil
}

// eachEvent calls f with the events of a run's history.
func eachEvent(v *core.View, r *run, f func(event.Revision, *event.Event) error) error {
	return eachRecord(v, r, func(at *log.Record, e *event.Event) error { return f(at.Revision, e) })
}

// eachRecord is eachEvent with the place of each event in the journal.
func eachRecord(v *core.View, r *run, f func(*log.Record, *event.Event) error) error {
	records := v.Journal().Read(log.Query{Stream: workflows.HistoryStream(string(r.id)), From: r.pin})
	defer records.Close()
	for rest := r.history; len(rest) > 0 && records.Next(); {
		got := records.Record()
		for len(rest) > 0 && got.Revision > rest[0].To {
			rest = rest[1:]
		}
		if len(rest) == 0 || got.Revision < rest[0].From {
			continue
		}
		e, err := event.DecodeEvent(got.Event)
		if err != nil {
			return err
		}
		if err := f(&got, &e); err != nil {
			return err
		}
	}
	return records.Err()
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
		kind := member(data, "kind")
		if kind.kind != '"' || kind.text() != workflows.KindSignal {
			return workflows.Signal{}, false, nil
		}
		data = member(data, "data").raw
	default:
		return workflows.Signal{}, false, nil
	}
	s, err := parseSignal(data)
	return workflows.Signal{Name: string(s.name), Input: s.input}, err == nil, err
}
