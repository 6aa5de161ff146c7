package requests

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/token"
)

// succeeds reports whether an encoded response is a success. Errors have the type application/problem+json.
func succeeds(response []byte) bool {
	h, err := event.ScanHeader(response)
	return err == nil && !bytes.HasPrefix(h.DataContentType, []byte("application/problem+json"))
}

// CheckOnlyAnswer refuses an acknowledgement whose commit would do the work of a request a second time.
//
// The commit also contains a response, but it is the acknowledgement that must fail. The member then drops the delivery
// without reporting a failure.
func CheckOnlyAnswer(tx *core.Tx, o *routerop.Settle, generation uint64) error {
	body := tx.Beside(ops.Respond)
	if own := tx.InGroup(ops.Settle, ops.Respond); own != nil && tx.Feature() >= feature.EffectsOncePerCall {
		body = own // the commit may answer several requests
	}
	if body == nil || tx.Feature() < feature.Calls {
		return nil
	}
	response, err := routerop.DecodeRespond(body)
	if err != nil {
		return fmt.Errorf("%w: respond: %v", core.ErrUndecodable, err)
	}
	if response.Request != o.Position {
		return nil
	}
	c, err := rows.GetCall(tx, o.Position)
	if err != nil {
		return err
	}
	if err := checkUnclaimed(tx, o, c); err != nil {
		return err
	}
	switch {
	case c == nil || c.First == c.Last || c.Answered == o.Position:
		return nil
	case c.Answered != 0:
		return token.AlreadyAcked(o.Position, c.Response)
	case !succeeds(response.Event):
		return nil
	}
	attempts, err := c.Attempts(tx.Get, rows.RecentAttempts)
	tx.Note(note.Superseded{Generation: generation, Attempts: slices.DeleteFunc(attempts, func(p event.Position) bool { return p == o.Position })})
	return err
}

// checkUnclaimed refuses a local handler's response if a linked cluster has reserved the request for itself. The record
// of the request's attempts (c) may be nil.
func checkUnclaimed(tx *core.Tx, o *routerop.Settle, c *rows.Call) error {
	r, _, err := rows.GetRequest(tx, o.Position)
	if c != nil {
		r.Holder = c.Holder
	}
	if err != nil || r.Holder.IsZero() || r.Gather > 1 {
		return err
	}
	s, err := rows.OwnSubscription(tx, o.Name)
	if err != nil || s.Linked {
		return err
	}
	return token.Stale("cluster %s has claimed request %d", r.Holder, o.Position)
}

// answerCall appends the successful response to a request that may have several attempts. The attempt that is still
// waiting gets this response too.
func (m *Machine) answerCall(tx *core.Tx, c *rows.Call, o routerop.Respond) (event.Position, error) {
	position, _, err := tx.Append(string(o.Stream), event.ExpectAny, o.Event)
	if err != nil {
		return 0, err
	}
	c.Answered, c.Response = o.Request, position
	rows.PutCall(tx, c)
	m.PurgeWith(tx, o.Request, position)
	for _, p := range slices.Compact([]event.Position{c.First, o.Request, c.Last}) {
		if err := m.share(tx, p, End{Response: position, Event: o.Event}); err != nil {
			return 0, err
		}
	}
	return position, nil
}

// share gives one attempt of a request the response that all its attempts share. It does nothing if that attempt is
// already answered.
func (m *Machine) share(tx *core.Tx, attempt event.Position, end End) error {
	r, ok, err := rows.GetRequest(tx, attempt)
	if !ok || err != nil || r.State == rows.RequestAnswered {
		return err
	}
	wasOpen := r.State == rows.RequestOpen
	r.State, r.Responses = rows.RequestAnswered, []event.Position{end.Response}
	rows.PutRequest(tx, attempt, &r)
	if !wasOpen {
		return nil
	}
	return m.ended(tx, attempt, end)
}

// CloseAttempt executes the operation close_attempt. With it, the leader itself answers a retried request whose work
// must not be done again. Repeating the operation changes nothing.
func (m *Machine) CloseAttempt(tx *core.Tx, o routerop.Answer) ([]byte, error) {
	c, err := rows.GetCall(tx, o.Request)
	switch {
	case c == nil || err != nil:
		return nil, err
	case c.Response == 0:
		return nil, m.answerUnclaimed(tx, o)
	}
	return nil, m.share(tx, o.Request, End{Response: c.Response, Event: o.Event})
}
