package requests

import (
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// A call is one piece of work that may be requested several times: by a run, or under an idempotency key.
// Each request is an attempt of the call.
//
//  1. At most the last attempt is open.
//  2. The first successful response answers the call, whichever attempt it is for, and however late.
//  3. After that, no other attempt is acknowledged with such a response. Later attempts get the first one.
//  4. If a cluster may have begun an attempt, all later attempts go to that cluster.

// CallKept is how long other clusters remember a run's request after each attempt, so that they recognize a retry.
const CallKept = 30 * 24 * time.Hour

// Attempt has the fields of router.CallAttempt, which explains them.
type Attempt struct {
	Call          event.Position
	Hash          ids.Hash
	Stream, Event []byte
	Timeout       time.Duration
}

// CallIn sends a request as one attempt of a call; see router.Machine.CallIn.
func (m *Machine) CallIn(tx *core.Tx, a Attempt) (event.Position, error) {
	tx = tx.In(rows.Table)
	c := &rows.Call{Hash: a.Hash, Owner: rows.OwnerRun, Keep: int64(CallKept)}
	if a.Call != 0 {
		var err error
		if c, err = ownCall(tx, a.Call); err != nil {
			return 0, err
		}
	}
	o := routerop.Send{Stream: a.Stream, Event: a.Event, Timeout: int64(a.Timeout), Gather: 1}
	p, err := m.sendWithUniqueID(tx, o)
	if err != nil {
		return 0, err
	}
	return p, m.addAttempt(tx, c, p, &o)
}

// AdoptIn makes a request the first attempt of a call; see router.Machine.AdoptIn.
func (m *Machine) AdoptIn(tx *core.Tx, p event.Position, hash ids.Hash) (adopted bool, _ error) {
	tx = tx.In(rows.Table)
	if c, err := rows.GetCall(tx, p); c != nil || err != nil {
		return false, err
	}
	r, _, err := rows.GetRequest(tx, p)
	c := &rows.Call{First: p, Last: p, Hash: hash, Owner: rows.OwnerRun, Keep: int64(CallKept), Until: r.Deadline + int64(OutcomeKept)}
	c.NoteClaim(tx, p, r.Holder)
	return true, err
}

// NameIn attaches an identifying hash to a request; see router.Machine.NameIn.
func (m *Machine) NameIn(tx *core.Tx, p event.Position, hash ids.Hash) error {
	tx = tx.In(rows.Table)
	r, _, err := rows.GetRequest(tx, p)
	if err != nil {
		return err
	}
	c := &rows.Call{First: p, Last: p, Hash: hash, Owner: rows.OwnerSingle, Keep: int64(CallKept), Until: r.Deadline + int64(OutcomeKept)}
	c.SharesID = tx.Feature() >= feature.SharedRequestIDs && r.Gather <= 1
	rows.PutCall(tx, c)
	return m.forgetCall(tx, p)
}

// ReleaseIn lets the rows of a call expire; see router.Machine.ReleaseIn.
func (m *Machine) ReleaseIn(tx *core.Tx, first event.Position) error {
	tx = tx.In(rows.Table)
	c, err := ownCall(tx, first)
	if err != nil {
		return err
	}
	c.Owner = rows.OwnerTimer
	rows.PutCall(tx, c)
	return m.forgetCall(tx, first)
}

func ownCall(tx *core.Tx, first event.Position) (*rows.Call, error) {
	c, err := rows.GetCall(tx, first)
	if c == nil && err == nil {
		err = fmt.Errorf("%w: no call at position %d", rows.ErrCorrupt, first)
	}
	return c, err
}

// sendWithUniqueID appends a request, and gives it a new event id if its id is taken. That can happen after a retry, or
// in a second cluster. A new id is safe, because the router does not recognize retries by their event ids (see the type
// rows.Call).
func (m *Machine) sendWithUniqueID(tx *core.Tx, o routerop.Send) (event.Position, error) {
	p, duplicate, err := m.sendRequest(tx, o)
	if !isTaken(duplicate, err) {
		return p, err
	}
	if o.Event, err = withFreshID(tx, o.Event); err != nil {
		return 0, err
	}
	p, duplicate, err = m.sendRequest(tx, o)
	if duplicate {
		return 0, event.Errorf(event.CodeExists, "the request is there already, at position %d", p)
	}
	return p, err
}

// isTaken reports whether a request's event id was already in use, judging by the results of sendRequest.
func isTaken(duplicate bool, err error) bool {
	return duplicate && err == nil || event.CodeOf(err) == event.CodeExists || event.CodeOf(err) == event.CodeIDConflict
}

// withFreshID returns a copy of an encoded request with a new event id. The correlation id stays the same.
func withFreshID(tx *core.Tx, encoded []byte) ([]byte, error) {
	e, err := event.DecodeEvent(encoded)
	if err != nil {
		return nil, fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	if _, ok := e.Extensions[event.AttrCorrelation]; !ok && e.Extensions != nil {
		e.Extensions[event.AttrCorrelation] = event.String(e.ID)
	}
	id, err := tx.FreshKey()
	e.ID = id.String()
	return event.AppendEvent(nil, &e), err
}

// addAttempt records the new request at position p as the latest attempt of the call c. A call groups a request with
// its retries, which all share one response.
func (m *Machine) addAttempt(tx *core.Tx, c *rows.Call, p event.Position, o *routerop.Send) error {
	now := max(tx.Now(), 0)
	c.Until = max(c.Until, now+o.Timeout+int64(OutcomeKept))
	if c.Owner == rows.OwnerTimer || c.First != 0 {
		// Remember the attempts for longer, because two handlers may still be working on them when the run is deleted.
		c.Until = max(c.Until, now+c.Keep)
	}
	if c.First == 0 {
		c.First, c.Last = p, p
		c.SharesID = tx.Feature() >= feature.SharedRequestIDs && o.Gather <= 1
		rows.PutCall(tx, c)
		if c.Owner != rows.OwnerRun {
			m.timers.Set(tx, m.owner, c.Until, rows.NumberKey(rows.TimerCall, uint64(p)))
		}
		return nil
	}
	if err := m.CancelIn(tx, c.Last); err != nil {
		return err
	}
	rows.PutAttempt(tx, c, p)
	rows.PutCall(tx, c)
	return m.inherit(tx, c, p)
}

// inherit passes the state of a request's earlier attempts to the new attempt at p. That state is either their
// response, or the linked cluster that has claimed the work.
func (m *Machine) inherit(tx *core.Tx, c *rows.Call, p event.Position) error {
	r, _, err := rows.GetRequest(tx, p)
	switch {
	case err != nil:
		return err
	case c.Response != 0 && c.Owner == rows.OwnerTimer:
		r.State, r.Responses = rows.RequestAnswered, []event.Position{c.Response}
	case c.IsClosed(tx.Now()):
		// Leave the answer to the leader. A run needs the response's bytes, and the state machine cannot read the
		// journal.
		tx.Put(rows.UnansweredKey(p), rows.Unanswered{}.Append(nil))
		tx.Note(note.Unanswered{Position: p})
	default:
		r.Holder = c.Holder
	}
	rows.PutRequest(tx, p, &r)
	return nil
}

// forgetCall deletes the rows that connect the attempts of a request. If they must be kept longer, it sets a timer to
// delete them later.
func (m *Machine) forgetCall(tx *core.Tx, first event.Position) error {
	c, err := ownCall(tx, first)
	if err != nil {
		return err
	}
	if tx.Now() < c.Until {
		m.timers.Set(tx, m.owner, c.Until, rows.NumberKey(rows.TimerCall, uint64(first)))
		return nil
	}
	attempts, err := c.Attempts(tx.Get, math.MaxInt)
	for _, p := range attempts {
		tx.Delete(rows.CallKey(p))
	}
	if c.Index != "" {
		tx.Delete([]byte(c.Index))
	}
	return err
}
