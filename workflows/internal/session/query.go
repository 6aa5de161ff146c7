package session

import (
	"encoding/json"
	"fmt"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// query answers a query, from the run in memory if possible, and by a replay otherwise.
func (s *session) query(q *run.Query) {
	s.mu.Lock()
	r := s.runs[q.Run.Number]
	s.mu.Unlock()
	isReplay := q.Name == replayrules.TrialQuery || q.Name == replayrules.RepairQuery
	if r != nil && !isReplay && r.PostOr(func() { r.query(q) }, func() { s.queryCopy(q) }) {
		return
	}
	s.queryCopy(q)
}

// queryCopy answers a query from a separate replay of the run, which it then discards.
func (s *session) queryCopy(q *run.Query) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return
	}
	s.turns.Start(func() {
		var result json.RawMessage
		err := &run.Error{Type: run.ErrorNotFound, Message: fmt.Sprintf("the worker has no version %d of workflow %s", q.Run.Version, q.Run.Type)}
		if def := s.defs[run.Workflow{Type: q.Run.Type, Version: q.Run.Version}]; def != nil {
			result, err = s.replayer.Answer(def, q)
		}
		s.send(run.Reply{Answer: &run.Answer{ID: q.ID, Result: result, Err: err}})
	})
}

// knows reports whether the worker has already received all the given inputs of the run from the leader.
func (r *heldRun) knows(entries []run.Entry) bool {
	n := len(entries)
	return n == 0 || entries[n-1].Number < r.next
}

// query answers a query from the run's state in memory, if that state is up to date and fully committed.
// Otherwise it uses a replay.
func (r *heldRun) query(q *run.Query) {
	if !r.driver.IsAtRest() || r.sent != nil || !r.knows(q.Entries) {
		r.session.queryCopy(q)
		return
	}
	m := r.driver.Machine()
	result, err := m.Respond(q.Name, q.Input)
	if r.driver.NoteWrongEarlyTurn() { // the code has seen a result that is not committed
		r.driver.Redo()
		r.session.queryCopy(q)
		return
	}
	r.session.send(run.Reply{Answer: &run.Answer{ID: q.ID, Result: result, Err: err}})
	if m.Status().Fault != nil {
		r.release("a query does not give way") // do not block the run for a stuck query
	}
}
