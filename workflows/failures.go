package workflows

import (
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"github.com/edri-io/edri/event"
)

// learn reads from the resets in a history which failures before them count no more. It is called
// before the replay, which must not tell the code of these.
func (m *machine) learn(history iter.Seq2[event.Recorded, error]) error {
	for e, err := range history {
		if err != nil {
			return fmt.Errorf("read resets of run %s: %w", m.run.ID, err)
		}
		if strings.TrimPrefix(e.Type, HistoryPrefix) != KindReset {
			continue
		}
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
	}
	return nil
}

// holdForRetry leaves the op of a forgotten failure open until its retry. It reports whether that is all
// that the input does. A step's own failures go on to block the step.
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

// awaitsRetry reports whether an op has failed, and the replay has not come to its retry yet.
func (o *op) awaitsRetry() bool { return o.retriedAt > max(o.m.replay.reset, 1) }

// learnResets is learn for a run in the cluster. A reset begins a part of the history, since it
// stands behind the events that hold no more.
func (h *host) learnResets(m *machine, run *Run) error {
	if len(run.History) < 2 {
		return nil
	}
	begins := make([]Range, 0, len(run.History)-1)
	for _, part := range run.History[1:] {
		begins = append(begins, Range{From: part.From, To: part.From, Since: part.Since})
	}
	return m.learn(h.cluster.History(h.base, run.ID, begins))
}
