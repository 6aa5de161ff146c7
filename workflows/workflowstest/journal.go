package workflowstest

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
	intwire "github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// Handler answers the requests of a type. An error becomes an error response (RFC 9457) with status 500.
type Handler func(request event.Event) (data any, err error)

// Handle makes h answer the requests of a type, including those that are already waiting. Each call
// has its own goroutine. If h is nil, the requests wait.
func (c *Cluster) Handle(typ string, h Handler) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handleLocked() // give the requests so far to the previous handler
	c.handlers[typ] = h
	if h == nil {
		delete(c.handlers, typ)
		return
	}
	open := c.openRequests()
	for _, e := range c.mustRead(log.Query{Types: []string{typ}}) {
		if slices.Contains(open, e.Position) {
			go c.respond(e, h)
		}
	}
}

// openRequests returns the positions of the requests that runs wait for.
func (c *Cluster) openRequests() (positions []event.Position) {
	for _, r := range c.list() {
		for _, o := range r.Details.Open {
			if o.Kind == engine.OpenRequest {
				if p, err := strconv.ParseUint(o.What, 10, 64); err == nil {
					positions = append(positions, event.Position(p))
				}
			}
		}
	}
	return positions
}

// handleLocked passes new requests to their handlers.
func (c *Cluster) handleLocked() {
	v := c.state.View()
	last := v.Journal().Last()
	v.Close()
	if last == c.handled {
		return
	}
	from := c.handled + 1
	c.handled = last
	if len(c.handlers) == 0 {
		return
	}
	types := make([]string, 0, len(c.handlers))
	for typ := range c.handlers {
		types = append(types, typ)
	}
	for _, e := range c.mustRead(log.Query{Types: types, From: from}) {
		if e.Extensions[event.AttrKind] == event.String(event.KindRequest) {
			go c.respond(e, c.handlers[e.Type])
		}
	}
}

// respond answers a request. If an earlier attempt has got its response, h is not called.
func (c *Cluster) respond(request event.Recorded, h Handler) {
	if c.closeAttempt(request.Position) {
		return
	}
	data, err := h(request.Event)
	response := event.Event{
		ID: request.ID + "/response", Source: "/handlers", Type: request.Type + ".response", DataContentType: "application/json",
		Extensions: map[string]event.Value{event.AttrKind: event.String(event.KindResponse)},
	}
	if err != nil {
		response.DataContentType = "application/problem+json"
		data = map[string]any{"status": 500, "title": err.Error()}
	}
	if raw, ok := data.(json.RawMessage); ok {
		response.Data = raw
	} else if data != nil {
		if response.Data, err = json.Marshal(data); err != nil {
			panic(err) // the test's handler returned data that cannot be encoded
		}
	}
	encoded, err := event.AppendValid(nil, &response)
	if err != nil {
		panic(err) // the test's handler returned invalid data
	}
	body := intwire.AppendUint(nil, 1, uint64(request.Position))
	body = intwire.AppendBytes(body, 2, "responses")
	body = intwire.AppendBytes(body, 3, encoded)
	if _, err := c.commit(context.Background(), wire.AppendOp(nil, ops.Respond, body, nil)); err != nil {
		panic(err) // the handler's response was refused, for example as too large
	}
}

// closeAttempt closes a request that needs no handler, as the router's leader would. It reports false if the
// request needs a handler.
func (c *Cluster) closeAttempt(request event.Position) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.state.View()
	body, err := router.CloseAttempt(v, request, c.node.Now())
	v.Close()
	if body == nil || err != nil {
		return false
	}
	c.applyLocked(core.InternalCommit(ops.CloseAttempt, body, 0))
	c.settleLocked()
	return true
}

// Append appends an event, for runs to wait for, and returns its position. It returns 0 if the
// event is refused; AppendEvent says why. An event without an id gets one.
func (c *Cluster) Append(stream string, e event.Event) event.Position {
	position, _ := c.AppendEvent(stream, e)
	return position
}

// AppendEvent is like Append, but also returns the error.
func (c *Cluster) AppendEvent(stream string, e event.Event) (event.Position, error) {
	e, err := runwire.WithID(e)
	if err != nil {
		return 0, err
	}
	op, err := runwire.EncodeAppend(stream, event.ExpectAny, &e)
	if err != nil {
		return 0, err
	}
	r, err := c.commit(context.Background(), op)
	return event.Position(r.Position), err
}

// Stream returns the events of a stream.
func (c *Cluster) Stream(name string) []event.Recorded {
	return c.mustRead(log.Query{Stream: name})
}

// mustRead is like read, but panics on an error. This cluster deletes no events, so reads cannot fail.
func (c *Cluster) mustRead(q log.Query) []event.Recorded {
	found, err := c.read(q)
	if err != nil {
		panic(err)
	}
	return found
}

// Recorded returns the history of the run with the given number.
func (c *Cluster) Recorded(number uint64) []event.Recorded {
	v := c.state.View()
	defer v.Close()
	r, err := engine.RunByNumber(v, number)
	if err != nil {
		return nil
	}
	found, err := c.history(r.ID, r.History)
	if err != nil {
		panic(err) // reading the in-memory state cannot fail
	}
	return found
}

// lastPause returns the reason for the run's last pause, or nil.
func (c *Cluster) lastPause(r *engine.Run) *workflows.Block {
	history := c.Recorded(r.Number)
	for _, e := range slices.Backward(history) {
		var n run.Note
		if e.Type == workflows.HistoryPrefix+workflows.KindPaused && json.Unmarshal(e.Data, &n) == nil {
			return &workflows.Block{Reason: n.Reason, Details: n.Details}
		}
	}
	return nil
}
