package router

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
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
func (m *Machine) Tell(e Ender) { m.requests.tell(ender{e}) }

// ender adapts an Ender to the state machine of requests.
type ender struct{ Ender }

func (e ender) Ended(tx *core.Tx, request event.Position, end requestEnd) error {
	return e.RequestEnded(tx, request, RequestEnd(end))
}

// requestEnder is a state machine that is notified when requests end; see router.Ender.
type requestEnder interface {
	Name() string
	Ended(tx *core.Tx, request event.Position, end requestEnd) error
}

// requestEnd has the fields of router.RequestEnd, which explains them.
type requestEnd struct {
	Response event.Position
	Event    []byte
}

// tell registers a state machine to be notified whenever a request ends.
func (m *requestMachine) tell(e requestEnder) { m.enders = append(m.enders, e) }

// ended records that a request has ended, and notifies the state machines that were registered with Machine.Tell.
func (m *requestMachine) ended(tx *core.Tx, request event.Position, end requestEnd) error {
	noteRequestEnded(tx, request)
	for _, e := range m.enders {
		if err := e.Ended(tx.In(e.Name()), request, end); err != nil {
			// Do not wrap with %w. A wrapped *event.Error would only fail the operation, but the node must stop.
			return fmt.Errorf("%w: tell %s of the end of request %d: %v", errRow, e.Name(), request, err)
		}
	}
	return nil
}

// noteRequestEnded wakes the callers that wait for a request. If the request was marked as needing an error response
// from the leader, it removes that marker.
func noteRequestEnded(tx *core.Tx, request event.Position) {
	tx.Delete(unansweredKey(request))
	tx.Note(noteRequest{request})
}

// SendIn appends a request in the transaction of another machine. An *event.Error means that nothing was sent, and
// that the calling operation may continue.
func (m *Machine) SendIn(tx *core.Tx, stream, encoded []byte, timeout time.Duration) (event.Position, error) {
	return m.requests.sendIn(tx, stream, encoded, timeout)
}

// sendIn appends a request for another state machine; see router.Machine.SendIn.
func (m *requestMachine) sendIn(tx *core.Tx, stream, encoded []byte, timeout time.Duration) (event.Position, error) {
	tx = tx.In(machineName)
	position, duplicate, err := m.sendRequest(tx, sendOp{stream: stream, event: encoded, timeout: int64(timeout), gather: 1})
	if err == nil && duplicate {
		err = event.Errorf(event.CodeExists, "the request is there already, at position %d", position)
	}
	return position, err
}

// CancelIn makes an open request expire at once, in the transaction of another state machine. Later responses count as
// late. CancelIn does not notify the state machines that registered with Tell.
func (m *Machine) CancelIn(tx *core.Tx, request event.Position) error {
	return m.requests.cancelIn(tx, request)
}

// cancelIn makes an open request expire at once; see router.Machine.CancelIn.
func (m *requestMachine) cancelIn(tx *core.Tx, request event.Position) error {
	tx = tx.In(machineName)
	r, ok, err := getRequest(tx, request)
	if err != nil || !ok || r.state != requestOpen {
		return err
	}
	r.state = requestExpired
	putRequest(tx, request, &r)
	noteRequestEnded(tx, request)
	return nil
}
