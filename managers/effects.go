package managers

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strconv"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
)

// Emit returns effects that append one event, see Effects.Emit.
func Emit(stream, typ string, data any) Effects {
	var e Effects
	e.Emit(stream, typ, data)
	return e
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
	if err := effect.Refusal(&e); err != nil {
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

// ReplyAttribute is the attribute of a response that has its Reply, as JSON.
const ReplyAttribute = effect.ReplyAttribute

// Reply has the HTTP status, headers and cookies that a gateway sends with a response. Other
// callers ignore it.
type Reply = effect.Reply
