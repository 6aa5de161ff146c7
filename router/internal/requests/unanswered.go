package requests

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// MarkUnanswered runs when an event becomes a dead letter. If the event is an open request, it records that the leader
// must send an error response.
//
// There is one exception: a link has used up its attempts (exhausted), and the other cluster has reserved the request.
// Nothing is recorded then, because the request may have taken effect there.
func MarkUnanswered(tx *core.Tx, id uint64, p event.Position, exhausted bool) error {
	r, ok, err := rows.GetRequest(tx, p)
	if !ok || err != nil || r.State != rows.RequestOpen || exhausted && !r.Holder.IsZero() {
		return err
	}
	tx.Put(rows.UnansweredKey(p), rows.Unanswered{ID: id}.Append(nil))
	tx.Note(note.Unanswered{Position: p})
	return nil
}

// isUnanswered reports whether this subscription was the last to give up on a request.
func isUnanswered(tx *core.Tx, id uint64, p event.Position) (bool, error) {
	row, err := tx.Get(rows.UnansweredKey(p))
	if row == nil || err != nil {
		return false, err
	}
	u, err := rows.ParseUnanswered(row)
	return u.ID == id, err
}

// ClearUnanswered deletes the record that a subscription gave up on a request. It is called when the event is pending
// again.
func ClearUnanswered(tx *core.Tx, id uint64, p event.Position) error {
	is, err := isUnanswered(tx, id, p)
	if is {
		tx.Delete(rows.UnansweredKey(p))
	}
	return err
}

// Answer appends the leader's error response to a request that became a dead letter. It has no effect if the request
// has ended or the dead letter was redriven, so the leader can safely propose it again.
func (m *Machine) Answer(tx *core.Tx, o routerop.Answer) ([]byte, error) {
	if o.ID == 0 {
		return nil, m.answerUnclaimed(tx, o)
	}
	is, err := isUnanswered(tx, o.ID, o.Request)
	if !is || err != nil {
		return nil, err
	}
	r, ok, err := rows.GetRequest(tx, o.Request)
	if !ok || err != nil || r.State != rows.RequestOpen || tx.Now() >= r.Deadline {
		return nil, err
	}
	tx.Delete(rows.UnansweredKey(o.Request))
	// A client may already have used the response's id. That conflict must not stop the node.
	if _, err := m.take(tx, o.Request, &r, nil, o.Event); err != nil && event.CodeOf(err) != event.CodeIDConflict {
		return nil, routerop.LeaderError("answer", err)
	}
	return nil, nil
}
