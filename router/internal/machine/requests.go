package machine

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/router/internal/requests"
)

// Ender is a state machine that is notified when requests end, so that it can continue work that waits for them.
type Ender interface {
	// Name returns the name of the state machine.
	Name() string
	// RequestEnded is called when a request has all its responses or its deadline passes. It runs while a Raft entry is
	// applied, and tx accesses the Ender's own table. An error stops the node.
	RequestEnded(tx *core.Tx, request event.Position, end RequestEnd) error
}

// RequestEnd describes how a request ended: with its last response, or without a response. The response may be the
// router's error that a subscription has stopped retrying the request. Event is the encoded response, and is valid
// until RequestEnded returns.
type RequestEnd struct {
	Response event.Position // Response is 0 if the request's deadline has passed.
	Event    []byte
}

// Tell registers a state machine to be notified whenever a request ends. Call it before the node is opened.
func (m *Machine) Tell(e Ender) { m.requests.Tell(ender{e}) }

// ender adapts an Ender to the state machine of requests.
type ender struct{ Ender }

func (e ender) Ended(tx *core.Tx, request event.Position, end requests.End) error {
	return e.RequestEnded(tx, request, RequestEnd(end))
}

// SendIn appends a request in the transaction of another machine. An *event.Error means that nothing was sent, and
// that the calling operation may continue.
func (m *Machine) SendIn(tx *core.Tx, stream, encoded []byte, timeout time.Duration) (event.Position, error) {
	return m.requests.SendIn(tx, stream, encoded, timeout)
}

// CancelIn makes an open request expire at once, in the transaction of another state machine. Later responses count as
// late. CancelIn does not notify the state machines that registered with Tell.
func (m *Machine) CancelIn(tx *core.Tx, request event.Position) error {
	return m.requests.CancelIn(tx, request)
}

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

// CallIn is like SendIn, but sends the request as one attempt of a call. A call groups a request with its retries,
// which all share one response. The router stores the call until ReleaseIn is called.
func (m *Machine) CallIn(tx *core.Tx, a CallAttempt) (event.Position, error) {
	return m.requests.CallIn(tx, requests.Attempt(a))
}

// AdoptIn turns a request from SendIn into the first attempt of a call. A call groups a request with its retries, which
// all share one response. The router stores the call until ReleaseIn is called. AdoptIn returns false if the request
// already belongs to a call.
func (m *Machine) AdoptIn(tx *core.Tx, p event.Position, hash ids.Hash) (adopted bool, _ error) {
	return m.requests.AdoptIn(tx, p, hash)
}

// NameIn attaches an identifying hash to a request that SendIn has just sent. This cluster never retries the request.
// But a restored cluster may send it again, and linked clusters then recognize it by the hash.
func (m *Machine) NameIn(tx *core.Tx, p event.Position, hash ids.Hash) error {
	return m.requests.NameIn(tx, p, hash)
}

// ReleaseIn tells the router that a request will not be retried again, so the rows that connect its attempts may
// expire. It takes the position of the first attempt.
func (m *Machine) ReleaseIn(tx *core.Tx, first event.Position) error {
	return m.requests.ReleaseIn(tx, first)
}
