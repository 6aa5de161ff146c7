package workflows

import (
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"github.com/edri-io/edri/event"
)

// readRepairs reads the events of a history that change the meaning of earlier events: resets, which discard failures,
// and answers about changed calls. Call it before the replay.
func (m *machine) readRepairs(history iter.Seq2[event.Recorded, error]) error {
	for e, err := range history {
		if err != nil {
			return fmt.Errorf("read resets of run %s: %w", m.run.ID, err)
		}
		switch strings.TrimPrefix(e.Type, HistoryPrefix) {
		case KindReset:
			err = m.readReset(&e)
		case KindChangesAnswered:
			err = m.readAnswers(&e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readReset notes which earlier failures a reset discards. The workflow's code must not see these failures.
func (m *machine) readReset(e *event.Recorded) error {
	var reset ResetRecord
	if err := json.Unmarshal(e.Data, &reset); err != nil {
		return fmt.Errorf("read history of run %s: revision %d: decode reset: %w", m.run.ID, e.Revision, err)
	}
	for _, failed := range reset.Failures {
		if m.replay.undone == nil {
			m.replay.undone = map[event.Revision]event.Revision{}
		}
		m.replay.undone[failed] = 1
		if reset.Retry {
			m.replay.undone[failed] = e.Revision
		}
	}
	return nil
}

// holdForRetry hides a replayed failure from the workflow's code, if a later retry of the run discards the failure.
// The failed operation stays open until that retry.
//
// It reports whether the input is fully handled. It reports false for a step's failure, which the caller must still
// apply so that the step waits.
func (m *machine) holdForRetry(in input) bool {
	o := m.ops[identityOf(in.data).Seq]
	if o == nil {
		return false
	}
	o.retriedAt = m.replay.undone[in.at]
	if in.kind == KindStepFailed || in.kind == KindStepResolved {
		return false
	}
	o.attempt = 1
	return true
}

// awaitsRetry reports whether an operation has failed, and the replay has not reached the run's retry that
// discards the failure.
func (o *op) awaitsRetry() bool { return o.retriedAt > max(o.m.replay.reset, 1) }

// restartsLater reports whether a blocked at-most-once step must wait for the retry that discards its failure. It
// covers the failures that name no operation, such as a lost worker.
//
// Such a step restarts at an earlier reset if the history allows that, because workers of all releases must record
// its start in the same place.
func (o *op) restartsLater() bool {
	r := &o.m.replay
	if !o.step.once() || o.restartsBy <= max(r.reset, 1) {
		return false
	}
	return r.expects() && !r.recorded(KindStepStarted, o.seq) && !r.recorded(KindPermitAsked, o.seq)
}

// loadRepairs finds the events for machine.readRepairs. Each of them starts a new range of Run.History, so loadRepairs
// reads only the first event of each later range.
func (h *host) loadRepairs(m *machine, run *Run) error {
	if len(run.History) < 2 {
		return nil
	}
	begins := make([]Range, 0, len(run.History)-1)
	for _, part := range run.History[1:] {
		begins = append(begins, Range{From: part.From, To: part.From, Since: part.Since})
	}
	return m.readRepairs(h.cluster.History(h.base, run.ID, begins))
}
