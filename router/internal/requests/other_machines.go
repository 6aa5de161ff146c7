package requests

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// Ender is a state machine that is notified when requests end; see router.Ender.
type Ender interface {
	Name() string
	Ended(tx *core.Tx, request event.Position, end End) error
}

// End has the fields of router.RequestEnd, which explains them.
type End struct {
	Response event.Position
	Event    []byte
}

// Tell registers a state machine to be notified whenever a request ends.
func (m *Machine) Tell(e Ender) { m.enders = append(m.enders, e) }

// ended records that a request has ended, and notifies the state machines that were registered with Machine.Tell.
func (m *Machine) ended(tx *core.Tx, request event.Position, end End) error {
	noteRequestEnded(tx, request)
	for _, e := range m.enders {
		if err := e.Ended(tx.In(e.Name()), request, end); err != nil {
			// Do not wrap with %w. A wrapped *event.Error would only fail the operation, but the node must stop.
			return fmt.Errorf("%w: tell %s of the end of request %d: %v", rows.ErrCorrupt, e.Name(), request, err)
		}
	}
	return nil
}

// noteRequestEnded wakes the callers that wait for a request. If the request was marked as needing an error response
// from the leader, it removes that marker.
func noteRequestEnded(tx *core.Tx, request event.Position) {
	tx.Delete(rows.UnansweredKey(request))
	tx.Note(note.Request{Position: request})
}

// SendIn appends a request for another state machine; see router.Machine.SendIn.
func (m *Machine) SendIn(tx *core.Tx, stream, encoded []byte, timeout time.Duration) (event.Position, error) {
	tx = tx.In(rows.Table)
	position, duplicate, err := m.sendRequest(tx, routerop.Send{Stream: stream, Event: encoded, Timeout: int64(timeout), Gather: 1})
	if err == nil && duplicate {
		err = event.Errorf(event.CodeExists, "the request is there already, at position %d", position)
	}
	return position, err
}

// CancelIn makes an open request expire at once; see router.Machine.CancelIn.
func (m *Machine) CancelIn(tx *core.Tx, request event.Position) error {
	tx = tx.In(rows.Table)
	r, ok, err := rows.GetRequest(tx, request)
	if err != nil || !ok || r.State != rows.RequestOpen {
		return err
	}
	r.State = rows.RequestExpired
	rows.PutRequest(tx, request, &r)
	noteRequestEnded(tx, request)
	return nil
}
