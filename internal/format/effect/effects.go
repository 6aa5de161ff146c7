package effect

import (
	"bytes"
	"cmp"
	"fmt"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
)

// Effects are the changes of a handler, all in one commit with the acknowledgement.
// Several goroutines may call the methods at once. Direct use of the fields is not synchronized.
type Effects struct {
	// Checks must hold before the other effects.
	Checks []StreamCheck
	// Cancels take back delayed events, before the appends.
	Cancels []DelayedID
	Appends []Append
	// Keys are changed in their order, after the appends.
	Keys []KeyChange
	// Runs are started and signaled in their order, after the keys.
	Runs []RunChange
	// Response answers the delivered request; nil: no answer. If the event is not a request, a
	// response makes the manager move it to the dead letters.
	Response *event.Event

	err error  // why Emit or Respond could not make an event
	ops []byte // an SDK's encoded operations, instead of the other effects
}

// Append appends an event.
type Append struct {
	Stream string // empty: the event's subject, else its source
	// Expected is the condition on the stream's revision. The zero value requires that the stream
	// does not exist. Use event.ExpectAny for no condition.
	Expected event.Expected
	Event    event.Event
	// At delays the append until then; zero: no delay. Expected must be event.ExpectAny.
	At time.Time
	// Delay, if positive, replaces At with a time after the commit, by the cluster's clock.
	Delay time.Duration
	// IDPerTime makes each due time of a delayed event another event, which is appended with the id ID@TIME. A client
	// sets it if the program has chosen the id.
	IDPerTime bool
	// GeneratedID says that edri has derived the id from the handler's work. If that work is repeated, its delayed
	// event must stay a duplicate, although its due time differs.
	GeneratedID bool
	// FailIfDuplicate refuses the commit with the error exists if the event is a duplicate. A workflow worker sets it if the
	// step has chosen the id, and has other changes that a repeat would apply again.
	FailIfDuplicate bool
}

// StreamCheck is a condition on a stream to which the effects need not append.
type StreamCheck struct {
	Stream string
	// Expected is as in Append, but must not be event.ExpectAny.
	Expected event.Expected
}

// DelayedID names the delayed events with a source and id.
type DelayedID struct {
	Source string // empty: the source of the handler's or step's own events
	ID     string
}

// effectsMu guards the fields of all Effects inside their methods. Effects are passed by value, so they cannot
// contain a mutex. It is never held while a value is encoded.
var effectsMu sync.Mutex

func addEffect[T any](list *[]T, effect T) {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	*list = append(*list, effect)
}

// Fail keeps the first error for Effects.Err.
func Fail(e *Effects, err error) {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	if e.err == nil {
		e.err = err
	}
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

// CheckStream lets the effects be committed only if a stream is as expected before any of them.
// Otherwise the attempt fails, as it does for Append.Expected. It needs the right to read the stream.
func (e *Effects) CheckStream(stream string, expected event.Expected) {
	addEffect(&e.Checks, StreamCheck{Stream: stream, Expected: expected})
}

// CancelLater takes back the delayed events with a source and id; see DelayedID. It is no error if none waits. It
// applies before the appends, so the same effects can schedule the event again.
func (e *Effects) CancelLater(source, id string) {
	addEffect(&e.Cancels, DelayedID{Source: source, ID: id})
}

// IsDelayed reports whether the event has a due time.
func (a Append) IsDelayed() bool { return !a.At.IsZero() || a.Delay > 0 }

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

// Refusal is Effects.Err, and also covers the values that have lost data.
func Refusal(e *Effects) error {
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
		made.Data, made.DataContentType = bytes.Clone(data), ContentBytes
	default:
		encoded, err := lossless.Marshal("data of event "+cmp.Or(typ, "response"), data, lossless.Public)
		if err != nil {
			Fail(e, fmt.Errorf("encode data of an effect: %w", err))
		}
		made.Data, made.DataContentType = encoded, ContentJSON
	}
	return made
}

// These are the content types of the data in effects.
const (
	ContentJSON    = "application/json"
	ContentProblem = "application/problem+json"
	ContentBytes   = "application/octet-stream"
)

// Encoded returns effects that consist of an SDK's encoded operations.
func Encoded(ops []byte) Effects { return Effects{ops: ops} }

// EncodedOps returns the operations that Encoded was given, or nil for other effects.
func EncodedOps(e *Effects) []byte { return e.ops }
