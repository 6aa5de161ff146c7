package leader

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// answerType is the event type of the error response that a caller gets if a subscription stops retrying its request.
const answerType = "edri.request.given_up"

// The type deadRequests tracks the requests that became dead letters while their callers still wait. The leader sends
// an error response only when no other subscription can answer. Otherwise the caller would see a failure while another
// subscription does the work.
type deadRequests struct {
	node  Node
	inbox *inbox.Inbox
	subs  *subscriptions
	links *forwarding

	open map[event.Position]bool
	// The dispatcher checks these requests next, to see whether their callers must get an error.
	look []event.Position
}

// lookAt starts to track a failed request. The dispatcher will soon check whether its caller must get an error.
func (a *deadRequests) lookAt(p event.Position) {
	if a.open == nil {
		a.open = map[event.Position]bool{}
	}
	a.open[p] = true
	a.look = append(a.look, p)
}

// settled schedules another check of a tracked request, after some subscription has finished with it.
func (a *deadRequests) settled(p event.Position) {
	if a.open[p] {
		a.look = append(a.look, p)
	}
}

// lookAtAll schedules a check of all tracked requests, because a subscription may have been deleted, moved or
// changed.
func (a *deadRequests) lookAtAll() {
	a.look = a.look[:0]
	for p := range a.open {
		a.look = append(a.look, p)
	}
}

// loadUnanswered loads the requests that became dead letters under an earlier leader, and still need an error response.
func (a *deadRequests) loadUnanswered(v *core.View) error {
	it := v.Scan(rows.Table, []byte{rows.KindUnanswered}, []byte{rows.KindUnanswered + 1}, false)
	defer it.Close()
	for it.Next() {
		r := wire.ReadRow(it.Key()[1:])
		a.lookAt(event.Position(r.BE8()))
	}
	return it.Err()
}

// answerSome checks a batch of the requests that became dead letters, and proposes the error responses that are due. It
// reports whether more requests wait for a check.
func (a *deadRequests) answerSome() (more bool, err error) {
	if len(a.look) == 0 {
		return false, nil
	}
	v := a.node.View()
	defer v.Close()
	n := min(len(a.look), batchEvents)
	for _, p := range a.look[:n] {
		if err := a.answer(v, p); err != nil {
			return false, err
		}
	}
	a.look = a.look[n:]
	return len(a.look) > 0, nil
}

// answer proposes the error response to a request that became a dead letter. It does nothing while another subscription
// may still answer the request.
func (a *deadRequests) answer(v *core.View, p event.Position) error {
	row, err := v.Get(rows.Table, rows.UnansweredKey(p))
	if err != nil {
		return err
	}
	if row == nil {
		delete(a.open, p)
		return nil
	}
	u, err := rows.ParseUnanswered(row)
	if err != nil {
		return err
	}
	if u.ID == 0 {
		body, err := views.CloseAttempt(v, p, a.node.Now())
		if body != nil && err == nil {
			a.proposeAnswer(p, ops.CloseAttempt, body)
		}
		return err
	}
	rec, err := v.Journal().Get(p)
	if event.CodeOf(err) == event.CodeCompacted {
		// The request was purged. A member that has it may still answer, but the leader can no longer tell which
		// subscriptions match it.
		delete(a.open, p)
		return nil
	}
	if err != nil {
		return err
	}
	h, err := event.ScanHeader(rec.Event)
	if err != nil {
		return err
	}
	r, _, err := views.RequestOf(v, p)
	if err != nil || r.Deadline <= a.node.Now() {
		return err // The deadline's timer ends the request.
	}
	for q := range a.subs.matcher.matching(&h, rec.Stream, rec.Stamp) {
		if q.Linked && q.ID != u.ID && a.links.linksAreDone(u.ID, &rec, &h, &r.Claims) {
			continue
		}
		if q.open[p] != nil || p > q.position(a.subs.live) {
			return nil
		}
	}
	e, err := a.givenUpEvent(v, u.ID, p, &h)
	if err != nil {
		return err
	}
	a.proposeAnswer(p, ops.Answer, routerop.EncodeAnswer(p, u.ID, event.AppendEvent(nil, &e)))
	return nil
}

// proposeAnswer proposes an operation that ends a request, and then looks at the request again.
func (a *deadRequests) proposeAnswer(p event.Position, op uint32, body []byte) {
	again := func() { a.lookAt(p) }
	a.node.Enqueue(op, body, func(err *event.Error) {
		a.inbox.Add(inbox.Outcome{Failed: err != nil, Then: again})
	})
}

// supersede runs when one attempt of a retried request has been answered, or has had the subscription's effects. It
// tells the members that work on the other attempts to stop, and skips these attempts.
func (d *dispatcher) supersede(n note.Superseded) {
	q := d.subs.byGeneration[n.Generation]
	if q == nil {
		return
	}
	for _, p := range n.Attempts {
		if it := q.open[p]; it != nil && it.state == stateLeased {
			q.revoke(it)
			d.skip(q, it)
		}
	}
}

// givenUpEvent builds the error response to a request that a subscription has stopped retrying.
func (a *deadRequests) givenUpEvent(v *core.View, id uint64, p event.Position, h *event.Header) (event.Event, error) {
	row, err := v.Get(rows.Table, rows.EventKey(rows.KindDead, id, p))
	if err != nil {
		return event.Event{}, err
	}
	var letter rows.Dead // It stays zero if the dead letter was deleted, for example with its subscription.
	if row != nil {
		if letter, err = rows.ParseDead(row); err != nil {
			return event.Event{}, err
		}
	}
	name, detail := "", "it is not known any more why"
	for _, q := range a.subs.queues {
		if q.ID == id {
			name = q.Config.Name
		}
	}
	if failed := letter.Failures.All(); len(failed) > 0 {
		detail = fmt.Sprintf("attempt %d: %s", len(failed), cmp.Or(failed[len(failed)-1].Reason, "no reason was given"))
	}
	return problemOf(h, views.AnswerID(id, letter.Generation, p), name, detail), nil
}

// problemOf builds the error response that says why a subscription has stopped retrying a request.
func problemOf(h *event.Header, answerID, subscription, detail string) event.Event {
	data := append([]byte(nil), `{"type":"`+event.ProblemGivenUp+`","title":"the request was given up","status":500,"detail":`...)
	data = append(event.AppendQuoted(data, detail), `,"subscription":`...)
	data = append(event.AppendQuoted(data, subscription), '}')
	return views.ResponseTo(h, answerID, answerType, data)
}
