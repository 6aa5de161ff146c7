package router

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

// A call is one piece of work that may be requested several times: by a run, or under an idempotency key.
// Each request is an attempt of the call.
//
//  1. At most the last attempt is open.
//  2. The first successful response answers the call, whichever attempt it is for, and however late.
//  3. After that, no other attempt is acknowledged with such a response. Later attempts get the first one.
//  4. If a cluster may have begun an attempt, all later attempts go to that cluster.

// callKept is how long other clusters remember a run's request after each attempt, so that they recognize a retry.
const callKept = 30 * 24 * time.Hour

// CallAttempt is a request that another state machine sends as one attempt of a call. A call groups a request with its
// retries, which all share one response.
type CallAttempt struct {
	// Call is the position of the first attempt. It is 0 if this is the first attempt.
	Call event.Position
	// Hash stays the same in all retries, so that linked clusters can recognize them. Only the first attempt sets it.
	Hash          ids.Hash
	Stream, Event []byte
	Timeout       time.Duration
}

// callAttempt has the fields of router.CallAttempt, which explains them.
type callAttempt struct {
	Call          event.Position
	Hash          ids.Hash
	Stream, Event []byte
	Timeout       time.Duration
}

// CallIn is like SendIn, but sends the request as one attempt of a call. A call groups a request with its retries,
// which all share one response. The router stores the call until ReleaseIn is called.
func (m *Machine) CallIn(tx *core.Tx, a CallAttempt) (event.Position, error) {
	return m.requests.callIn(tx, callAttempt(a))
}

// callIn sends a request as one attempt of a call; see router.Machine.CallIn.
func (m *requestMachine) callIn(tx *core.Tx, a callAttempt) (event.Position, error) {
	tx = tx.In(machineName)
	c := &call{hash: a.Hash, owner: ownerRun, keep: int64(callKept)}
	if a.Call != 0 {
		var err error
		if c, err = ownCall(tx, a.Call); err != nil {
			return 0, err
		}
	}
	o := sendOp{stream: a.Stream, event: a.Event, timeout: int64(a.Timeout), gather: 1}
	p, err := m.sendWithUniqueID(tx, o)
	if err != nil {
		return 0, err
	}
	return p, m.addAttempt(tx, c, p, &o)
}

// AdoptIn turns a request from SendIn into the first attempt of a call. A call groups a request with its retries, which
// all share one response. The router stores the call until ReleaseIn is called. AdoptIn returns false if the request
// already belongs to a call.
func (m *Machine) AdoptIn(tx *core.Tx, p event.Position, hash ids.Hash) (adopted bool, _ error) {
	return m.requests.adoptIn(tx, p, hash)
}

// adoptIn makes a request the first attempt of a call; see router.Machine.AdoptIn.
func (m *requestMachine) adoptIn(tx *core.Tx, p event.Position, hash ids.Hash) (adopted bool, _ error) {
	tx = tx.In(machineName)
	if c, err := getCall(tx, p); c != nil || err != nil {
		return false, err
	}
	r, _, err := getRequest(tx, p)
	c := &call{first: p, last: p, hash: hash, owner: ownerRun, keep: int64(callKept), until: r.deadline + int64(outcomeKept)}
	c.noteClaim(tx, p, r.holder)
	return true, err
}

// NameIn attaches an identifying hash to a request that SendIn has just sent. This cluster never retries the request.
// But a restored cluster may send it again, and linked clusters then recognize it by the hash.
func (m *Machine) NameIn(tx *core.Tx, p event.Position, hash ids.Hash) error {
	return m.requests.nameIn(tx, p, hash)
}

// nameIn attaches an identifying hash to a request; see router.Machine.NameIn.
func (m *requestMachine) nameIn(tx *core.Tx, p event.Position, hash ids.Hash) error {
	tx = tx.In(machineName)
	r, _, err := getRequest(tx, p)
	if err != nil {
		return err
	}
	putCall(tx, &call{first: p, last: p, hash: hash, owner: ownerSingle, keep: int64(callKept), until: r.deadline + int64(outcomeKept)})
	return m.forgetCall(tx, p)
}

// ReleaseIn tells the router that a request will not be retried again, so the rows that connect its attempts may
// expire. It takes the position of the first attempt.
func (m *Machine) ReleaseIn(tx *core.Tx, first event.Position) error {
	return m.requests.releaseIn(tx, first)
}

// releaseIn lets the rows of a call expire; see router.Machine.ReleaseIn.
func (m *requestMachine) releaseIn(tx *core.Tx, first event.Position) error {
	tx = tx.In(machineName)
	c, err := ownCall(tx, first)
	if err != nil {
		return err
	}
	c.owner = ownerTimer
	putCall(tx, c)
	return m.forgetCall(tx, first)
}

func ownCall(tx *core.Tx, first event.Position) (*call, error) {
	c, err := getCall(tx, first)
	if c == nil && err == nil {
		err = fmt.Errorf("%w: no call at position %d", errRow, first)
	}
	return c, err
}

// sendWithUniqueID appends a request, and gives it a new event id if its id is taken. That can happen after a retry, or
// in a second cluster. A new id is safe, because the router does not recognize retries by their event ids (see the type
// call).
func (m *requestMachine) sendWithUniqueID(tx *core.Tx, o sendOp) (event.Position, error) {
	p, duplicate, err := m.sendRequest(tx, o)
	if !isTaken(duplicate, err) {
		return p, err
	}
	if o.event, err = withFreshID(tx, o.event); err != nil {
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
func (m *requestMachine) addAttempt(tx *core.Tx, c *call, p event.Position, o *sendOp) error {
	now := max(tx.Now(), 0)
	c.until = max(c.until, now+o.timeout+int64(outcomeKept))
	if c.owner == ownerTimer || c.first != 0 {
		// Remember the attempts for longer, because two handlers may still be working on them when the run is deleted.
		c.until = max(c.until, now+c.keep)
	}
	if c.first == 0 {
		c.first, c.last = p, p
		putCall(tx, c)
		if c.owner != ownerRun {
			m.timers.Set(tx, m.owner, c.until, numberKey(timerCall, uint64(p)))
		}
		return nil
	}
	if err := m.cancelIn(tx, c.last); err != nil {
		return err
	}
	putAttempt(tx, c, p)
	putCall(tx, c)
	return m.inherit(tx, c, p)
}

// inherit passes the state of a request's earlier attempts to the new attempt at p. That state is either their
// response, or the linked cluster that has claimed the work.
func (m *requestMachine) inherit(tx *core.Tx, c *call, p event.Position) error {
	r, _, err := getRequest(tx, p)
	switch {
	case err != nil:
		return err
	case c.response != 0 && c.owner == ownerTimer:
		r.state, r.responses = requestAnswered, []event.Position{c.response}
	case c.isClosed(tx.Now()):
		// Leave the answer to the leader. A run needs the response's bytes, and the state machine cannot read the
		// journal.
		tx.Put(unansweredKey(p), unanswered{}.append(nil))
		tx.Note(noteUnanswered{p})
	default:
		r.holder = c.holder
	}
	putRequest(tx, p, &r)
	return nil
}

// isClosed reports whether handlers must get no more retries of the request, because the work could be done twice.
// There are two cases. Either an attempt already has a successful response, or a linked cluster took on a run's request
// so long ago that it would not recognize a retry.
func (c *call) isClosed(now int64) bool {
	return c.response != 0 || c.owner == ownerRun && !c.holder.IsZero() && now > c.claimedAt+c.keep
}

// forgetCall deletes the rows that connect the attempts of a request. If they must be kept longer, it sets a timer to
// delete them later.
func (m *requestMachine) forgetCall(tx *core.Tx, first event.Position) error {
	c, err := ownCall(tx, first)
	if err != nil {
		return err
	}
	if tx.Now() < c.until {
		m.timers.Set(tx, m.owner, c.until, numberKey(timerCall, uint64(first)))
		return nil
	}
	attempts, err := c.attempts(tx.Get, math.MaxInt)
	for _, p := range attempts {
		tx.Delete(callKey(p))
	}
	if c.index != "" {
		tx.Delete([]byte(c.index))
	}
	return err
}

// noteClaim records which linked cluster has claimed an attempt of a request, so that retries go to the same cluster.
// It also stores c.
func (c *call) noteClaim(tx *core.Tx, attempt event.Position, holder event.Epoch) {
	c.holder, c.claimedBy, c.claimedAt = holder, cmp.Or(c.claimedBy, attempt), max(tx.Now(), 0)
	if holder.IsZero() {
		c.claimedBy = 0
	}
	putCall(tx, c)
}
