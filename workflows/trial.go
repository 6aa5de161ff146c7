package workflows

import (
	"encoding/json"
	"slices"
	"sort"

	"github.com/edri-io/edri/event"
)

// trial is the input of replayrules.TrialQuery, which asks a worker to test a retry of a run by replaying it.
type trial struct {
	Cut      event.Revision   `json:"cut"`
	Doubtful []event.Revision `json:"doubtful"`
	Sure     []event.Revision `json:"sure"`
}

// answerTrial tests a retry of a run before the cluster executes it (replayrules.TrialQuery). A retry discards
// failures from the history, and the workflow's code must still match the remaining events. The answer is the
// number of failures that can be discarded, counted from the end of trial.Doubtful.
func (h *host) answerTrial(def *definition, run Run, input json.RawMessage) (json.RawMessage, *Error) {
	var t trial
	if err := decode(input, &t); err != nil {
		return nil, undecodable("input of a trial", err)
	}
	var failed error
	first := sort.Search(len(t.Doubtful), func(i int) bool {
		fits, err := h.replaysWithout(def, run, t.Cut, slices.Concat(t.Doubtful[i:], t.Sure))
		if err != nil {
			failed = err
		}
		return fits
	})
	return mustMarshal(map[string]int{"fit": len(t.Doubtful) - first}), toError(failed)
}

// replaysWithout simulates a retry of the run that discards the given failures. It replays the resulting history,
// and reports whether the workflow's code matches it.
func (h *host) replaysWithout(def *definition, run Run, cut event.Revision, failures []event.Revision) (bool, error) {
	now := h.clock.Now()
	retry := event.Recorded{Revision: cut + 1}
	retry.Type, retry.Time = HistoryPrefix+KindReset, now
	retry.Data = mustMarshal(ResetRecord{Revision: cut, Failures: failures, Retry: true})
	history := func(yield func(event.Recorded, error) bool) {
		for e, err := range h.cluster.History(h.base, run.ID, run.History) {
			if e.Revision > cut {
				break
			}
			if !yield(e, err) {
				return
			}
		}
		yield(retry, nil)
	}
	run.Advance = 0
	m := newMachine(def, run, h.cfg.StuckAfter)
	h.countWhileStuck(m)
	defer h.closeMachine(m)
	if err := m.readRepairs(history); err != nil {
		return false, err
	}
	if err := m.replayAll(history, now); err != nil {
		return false, err
	}
	m.callLeft(now)
	return m.halt == nil, nil
}
