package workflows

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// query answers a query, from the run in memory if possible, and by a replay otherwise.
func (h *host) query(q *run.Query) {
	h.mu.Lock()
	r := h.runs[q.Run.Number]
	h.mu.Unlock()
	isReplay := q.Name == replayrules.TrialQuery || q.Name == replayrules.RepairQuery
	if r != nil && !isReplay && r.postOr(func() { r.query(q) }, func() { h.queryCopy(q) }) {
		return
	}
	h.queryCopy(q)
}

// queryCopy answers a query from a separate replay of the run, which it then discards.
func (h *host) queryCopy(q *run.Query) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closing {
		return
	}
	h.turns.Start(func() {
		result, err := h.replayQuery(q)
		h.send(run.Reply{Answer: &run.Answer{ID: q.ID, Result: result, Err: err}})
	})
}

func (h *host) replayQuery(q *run.Query) (json.RawMessage, *Error) {
	def := h.defs[Workflow{Type: q.Run.Type, Version: q.Run.Version}]
	if def == nil {
		return nil, &Error{Type: ErrorNotFound, Message: fmt.Sprintf("the worker has no version %d of workflow %s", q.Run.Version, q.Run.Type)}
	}
	of := q.Run
	of.Rules = of.ReplayRules()
	if q.Name == replayrules.TrialQuery && len(q.Input) > 0 {
		return h.answerTrial(def, of, q.Input)
	}
	if q.Name == replayrules.RepairQuery && len(q.Input) > 0 {
		return h.answerRepair(def, of, q)
	}
	now := h.clock.Now()
	m := newMachine(def, of, h.cfg.StuckAfter)
	result, err := h.answerAt(m, q, now)
	if !m.readClock || q.Name == run.QueryOpenSteps {
		return result, err
	}
	// The workflow's code has read a time that is not recorded, and the real run will read a different time. So
	// replay again with another clock value, and answer the query only if both replays give the same result.
	other, otherErr := h.answerAt(newMachine(def, of, h.cfg.StuckAfter), q, now.Add(otherTime))
	if !bytes.Equal(result, other) || (err == nil) != (otherErr == nil) {
		return nil, &Error{Type: replayrules.TooEarly}
	}
	return result, err
}

// otherTime is an offset that changes every field of a timestamp, from the year to the nanosecond.
const otherTime = 400*24*time.Hour + time.Hour + time.Minute + 1_001_001_001

// answerAt replays a run in m, and answers a query. The workflow's code sees the given time for inputs that it has
// not handled before.
func (h *host) answerAt(m *machine, q *run.Query, now time.Time) (json.RawMessage, *Error) {
	h.countWhileStuck(m)
	defer h.closeMachine(m)
	h.stats.replays.Add(1)
	if err := h.loadRepairs(m, &m.run); err != nil {
		return nil, run.ToError(err)
	}
	if err := m.replayAll(h.cluster.History(h.base, q.Run.ID, q.Run.History), now); err != nil {
		return nil, run.ToError(err)
	}
	m.previewEntries(q.Entries, now)
	if m.halt != nil {
		return nil, run.ToError(m.halt.err)
	}
	return m.respond(q.Name, q.Input)
}

// previewEntries calls the workflow's code with the inputs that no worker has consumed yet, so that a query
// reflects them. It skips updates, because they may still be refused.
func (m *machine) previewEntries(entries []run.Entry, now time.Time) {
	if m.run.Rules >= replayrules.AllInputs && !m.halted() {
		m.callAt(now)
	}
	for i := range entries {
		e := &entries[i]
		if e.Kind == KindUpdate || m.halted() {
			continue
		}
		m.give(input{kind: e.Kind, time: e.Time, data: e.Data})
		if m.run.Rules < replayrules.AllInputs {
			m.callCode()
		}
	}
	if m.call.open && !m.halted() {
		m.callCode()
	}
	m.call = call{}
}

// knows reports whether the worker has already received all the given inputs of the run from the leader.
func (r *live) knows(entries []run.Entry) bool {
	n := len(entries)
	return n == 0 || entries[n-1].Number < r.next
}

// query answers a query from the run's state in memory, if that state is up to date and fully committed.
// Otherwise it uses a replay.
func (r *live) query(q *run.Query) {
	if r.m == nil || r.m.halted() || r.m.call.open || r.sent != nil || !r.knows(q.Entries) ||
		len(r.m.left)+len(r.entries)+len(r.results)+len(r.front) > 0 {
		r.h.queryCopy(q)
		return
	}
	result, err := r.m.respond(q.Name, q.Input)
	r.h.send(run.Reply{Answer: &run.Answer{ID: q.ID, Result: result, Err: err}})
	if r.m.halt != nil {
		r.release("a query does not give way") // do not block the run for a stuck query
	}
}
