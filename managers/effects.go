package managers

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
)

const (
	contentJSON    = "application/json"
	contentProblem = "application/problem+json"
	contentBytes   = "application/octet-stream"
)

// effectsMu guards the fields of all Effects inside their methods. Effects are passed by value, so they cannot
// contain a mutex. It is never held while a value is encoded.
var effectsMu sync.Mutex

func addEffect[T any](list *[]T, effect T) {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	*list = append(*list, effect)
}

// fail keeps the first error for Err.
func (e *Effects) fail(err error) {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	if e.err == nil {
		e.err = err
	}
}

func (e *Effects) setResponse(response event.Event) {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	e.Response = &response
}

// Emit returns effects that append one event, see Effects.Emit.
func Emit(stream, typ string, data any) Effects {
	var e Effects
	e.Emit(stream, typ, data)
	return e
}

// Emit appends an event to a stream, without checking the stream's revision. data is encoded as
// JSON; a []byte is copied as it is, and nil means no data. The manager sets the event's source, its
// correlation and causation ids, and an id that is the same for every attempt. For more control,
// add to Appends directly.
func (e *Effects) Emit(stream, typ string, data any) {
	e.EmitAt(time.Time{}, stream, typ, data)
}

// EmitAt is Emit for an event that is appended at a time, or at once if the time has passed.
func (e *Effects) EmitAt(at time.Time, stream, typ string, data any) {
	addEffect(&e.Appends, Append{Stream: stream, Expected: event.ExpectAny, Event: e.newEvent(typ, data), At: at})
}

// Respond answers the request with data as in Emit. The response's type is that of the request with
// ".response" after it. If the handled event is not a request, it goes to the dead letters, and no
// effect is committed.
func (e *Effects) Respond(data any) {
	e.setResponse(e.newEvent("", data))
}

// RespondProblem answers the request with a problem of RFC 9457 instead of the requested data.
func (e *Effects) RespondProblem(status int, title, detail string) {
	made := e.newEvent("", struct {
		Status int    `json:"status"`
		Title  string `json:"title"`
		Detail string `json:"detail,omitempty"`
	}{status, title, detail})
	made.DataContentType = contentProblem
	e.setResponse(made)
}

// Err returns the error of an Emit, Respond or Put that could not encode its data, or nil. Handlers
// and steps need not call it: edri does so before it commits their effects.
func (e *Effects) Err() error {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	return e.err
}

// Len returns the number of effects, without the response.
func (e *Effects) Len() int {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	return len(e.Checks) + len(e.Cancels) + len(e.Appends) + len(e.Keys) + len(e.Runs)
}

// refusal is Err, and also covers the values that have lost data.
func (e *Effects) refusal() error {
	err := e.err
	for i := range e.Appends {
		err = cmp.Or(err, lossless.Refusal(e.Appends[i].Event.Data))
	}
	for _, k := range e.Keys {
		err = cmp.Or(err, lossless.Refusal(k.Value))
	}
	for _, r := range e.Runs {
		err = cmp.Or(err, lossless.Refusal(r.Input, r.SignalInput))
	}
	if e.Response != nil {
		err = cmp.Or(err, lossless.Refusal(e.Response.Data))
	}
	return err
}

// newEvent makes an event. Err returns an error of its data when the effects are taken, so
// that handlers need not check each event.
func (e *Effects) newEvent(typ string, data any) event.Event {
	made := event.Event{Type: typ}
	switch data := data.(type) {
	case nil:
	case []byte:
		made.Data, made.DataContentType = bytes.Clone(data), contentBytes
	default:
		encoded, err := lossless.Marshal("data of event "+cmp.Or(typ, "response"), data, lossless.Public)
		if err != nil {
			e.fail(fmt.Errorf("encode data of an effect: %w", err))
		}
		made.Data, made.DataContentType = encoded, contentJSON
	}
	return made
}

// origin has the source and the delivery that an event's effects share.
type origin struct {
	source   string
	delivery *Delivery
	commit   string // distinguishes the commits of a tunnel; empty for a settlement
}

// id is the id of the delivery's effect with this index: the same for every attempt,
// and no other delivery's.
func (o origin) id(index string) string {
	return cmp.Or(o.delivery.EventKey, o.delivery.key()) + "/" + o.commit + index
}

const responseIndex = "response"

// errNoRequest gives up an event that is no request but gets a response: the response would
// be lost, and another attempt would make it again.
var errNoRequest = park(errors.New("the handler responds, and the event is no request"))

// complete returns the effects with the missing attributes of their events. The handler's own are not changed.
// If any cluster would refuse one of them, the error rejects the event: another attempt would only repeat the work.
func (o origin) complete(e Effects) (Effects, error) {
	if err := e.refusal(); err != nil {
		return Effects{}, park(err)
	}
	if e.Response != nil && !o.delivery.isRequest() {
		return Effects{}, errNoRequest
	}
	cancels, err := o.completeCancels(e.Cancels)
	if err != nil {
		return Effects{}, err
	}
	done := Effects{Checks: e.Checks, Cancels: cancels}
	if len(e.Appends) > 0 {
		done.Appends = make([]Append, len(e.Appends))
	}
	for i, a := range e.Appends {
		if a.IsDelayed() && a.Event.ID == "" {
			a.GeneratedID = true
		}
		o.fill(&a.Event, strconv.Itoa(i))
		if err := a.Event.Validate(); err != nil {
			return Effects{}, park(fmt.Errorf("effect %d: %w", i, err))
		}
		done.Appends[i] = a
	}
	for i, k := range e.Keys {
		if k.Key == "" {
			return Effects{}, park(event.Errorf(event.CodeInvalid, "key of change %d: is missing", i))
		}
	}
	done.Keys = e.Keys
	for i := range e.Runs {
		if err := e.Runs[i].CheckPassSignal(); err != nil {
			return Effects{}, park(err)
		}
	}
	if len(e.Runs) > 0 {
		done.Runs = o.completeRuns(e.Runs)
	}
	if e.Response != nil {
		r := *e.Response
		if r.Type == "" {
			r.Type = o.responseType()
		}
		o.fill(&r, responseIndex)
		setDefault(&r, event.AttrKind, event.String(event.KindResponse))
		if err := r.Validate(); err != nil {
			return Effects{}, park(fmt.Errorf("response: %w", err))
		}
		done.Response = &r
	}
	return done, nil
}

func (o origin) responseType() string { return o.delivery.Type + ".response" }

// fill gives an event an id, a source and the ids of its cause, unless it has them.
func (o origin) fill(e *event.Event, index string) {
	if e.ID == "" {
		e.ID = o.id(index)
	}
	if e.Source == "" {
		e.Source = o.source
	}
	e.Extensions = maps.Clone(e.Extensions)
	cause := o.delivery.Extensions
	setDefault(e, event.AttrCorrelation, o.correlation())
	setDefault(e, event.AttrCausation, event.String(o.delivery.ID))
	if _, own := e.Extensions[event.AttrTraceParent]; own {
		return // and the handler's trace has its own state, or none
	}
	for _, name := range []string{event.AttrTraceParent, event.AttrTraceState} {
		if v, ok := cause[name]; ok {
			setDefault(e, name, v)
		}
	}
}

func (o origin) correlation() event.Value {
	if correlation, ok := o.delivery.Extensions[event.AttrCorrelation]; ok {
		return correlation
	}
	return event.String(o.delivery.ID)
}

func setDefault(e *event.Event, name string, v event.Value) {
	if _, ok := e.Extensions[name]; ok {
		return
	}
	if e.Extensions == nil {
		e.Extensions = make(map[string]event.Value, 4)
	}
	e.Extensions[name] = v
}
