package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// unanswered marks a request that has become a dead letter while its caller still waits. The stored layout is:
//
//	version | uvarint id of the subscription that gave it up last
//
// The row is written in the same commit as the dead letter, so it survives crashes and leader changes. Only the
// leader knows whether another subscription may still answer. Once none can, the leader proposes an error response,
// which deletes the row. The id is 0 for an attempt that must not reach a handler (call.go).
type unanswered struct{ id uint64 }

func (u unanswered) append(dst []byte) []byte {
	return binary.AppendUvarint(append(dst, rowVersion), u.id)
}

func parseUnanswered(row []byte) (unanswered, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	u := unanswered{id: r.Uvarint()}
	return u, r.Done(errRow, "request without an answer")
}

func unansweredKey(p event.Position) []byte { return numberKey(kindUnanswered, uint64(p)) }

// markUnanswered runs when an event becomes a dead letter. If the event is an open request, it records that the leader
// must send an error response.
//
// There is one exception: a link has used up its attempts (exhausted), and the other cluster has reserved the request.
// Nothing is recorded then, because the request may have taken effect there.
func markUnanswered(tx *core.Tx, id uint64, p event.Position, exhausted bool) error {
	r, ok, err := getRequest(tx, p)
	if !ok || err != nil || r.state != requestOpen || exhausted && !r.holder.IsZero() {
		return err
	}
	tx.Put(unansweredKey(p), unanswered{id}.append(nil))
	tx.Note(noteUnanswered{p})
	return nil
}

// isUnanswered reports whether this subscription was the last to give up on a request.
func isUnanswered(tx *core.Tx, id uint64, p event.Position) (bool, error) {
	row, err := tx.Get(unansweredKey(p))
	if row == nil || err != nil {
		return false, err
	}
	u, err := parseUnanswered(row)
	return u.id == id, err
}

// clearUnanswered deletes the record that a subscription gave up on a request. It is called when the event is pending
// again.
func clearUnanswered(tx *core.Tx, id uint64, p event.Position) error {
	is, err := isUnanswered(tx, id, p)
	if is {
		tx.Delete(unansweredKey(p))
	}
	return err
}

// answer appends the leader's error response to a request that became a dead letter. It has no effect if the request
// has ended or the dead letter was redriven, so the leader can safely propose it again.
func (m *requestMachine) answer(tx *core.Tx, o answerOp) ([]byte, error) {
	if o.id == 0 {
		return nil, m.answerUnclaimed(tx, o)
	}
	is, err := isUnanswered(tx, o.id, o.request)
	if !is || err != nil {
		return nil, err
	}
	r, ok, err := getRequest(tx, o.request)
	if !ok || err != nil || r.state != requestOpen || tx.Now() >= r.deadline {
		return nil, err
	}
	tx.Delete(unansweredKey(o.request))
	// A client may already have used the response's id. That conflict must not stop the node.
	if _, err := m.take(tx, o.request, &r, nil, o.event); err != nil && event.CodeOf(err) != event.CodeIDConflict {
		return nil, leaderOpError("answer", err)
	}
	return nil, nil
}
