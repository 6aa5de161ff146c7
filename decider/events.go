package decider

import (
	"encoding/json"
	"reflect"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
)

const contentJSON = "application/json"

// newAggregate returns an aggregate without events, or an error if the decider's fields are wrong.
func (d *Decider[S, C, E]) newAggregate(stream string) (*aggregate[S], error) {
	if d.Evolve == nil || d.Decide == nil {
		return nil, event.Errorf(event.CodeInvalid, "a decider needs Evolve and Decide")
	}
	names, types := map[string]bool{}, map[reflect.Type]bool{}
	for _, t := range d.Events {
		each := t.Describe()
		if names[each.Name] || types[each.Data] {
			return nil, event.Errorf(event.CodeInvalid, "event type %q shares its name or its Go type with another: give each its own", each.Name)
		}
		if !each.Data.AssignableTo(reflect.TypeFor[E]()) {
			return nil, event.Errorf(event.CodeInvalid, "event type %q: %v is not a %v", each.Name, each.Data, reflect.TypeFor[E]())
		}
		names[each.Name], types[each.Data] = true, true
	}
	return &aggregate[S]{Aggregate: Aggregate[S]{State: d.initial()}, stream: stream}, nil
}

func (d *Decider[S, C, E]) initial() (state S) {
	if d.Initial != nil {
		return d.Initial()
	}
	return state
}

func (d *Decider[S, C, E]) typeNames() (names []string) {
	for _, t := range d.Events {
		names = append(names, t.Describe().Name)
	}
	return names
}

func (d *Decider[S, C, E]) encodeAll(events []E) ([]event.Event, error) {
	encoded := make([]event.Event, len(events))
	for i, data := range events {
		var err error
		if encoded[i], err = d.encode(data); err != nil {
			return nil, err
		}
	}
	return encoded, nil
}

func (d *Decider[S, C, E]) encode(data E) (event.Event, error) {
	for _, t := range d.Events {
		if each := t.Describe(); each.Data == reflect.TypeOf(data) {
			encoded, err := marshal("event "+each.Name, data, lossless.SameType)
			return event.Event{Type: each.Name, Source: d.Source, Data: encoded, DataContentType: contentJSON}, err
		}
	}
	return event.Event{}, event.Errorf(event.CodeInvalid, "the decider has no event type for %T: add it to Events", data)
}

// apply evolves the state by the stream's next event.
func (d *Decider[S, C, E]) apply(a *aggregate[S], e event.Event) error {
	for _, t := range d.Events {
		each := t.Describe()
		if each.Name != e.Type {
			continue
		}
		data := reflect.New(each.Data)
		if each.Data.Size() > 0 { // an event without fields may have no data
			if err := lossless.Unmarshal(e.Data, data.Interface()); err != nil {
				return event.Errorf(event.CodeInvalid, "revision %d of stream %q does not fit %v: %v", a.Revision+1, a.stream, each.Data, err)
			}
		}
		a.State = d.Evolve(a.State, data.Elem().Interface().(E))
		a.Revision++
		return nil
	}
	return event.Errorf(event.CodeInvalid, "revision %d of stream %q has the unknown type %q: add it to the decider's events", a.Revision+1, a.stream, e.Type)
}

// marshal refuses a value of which JSON would lose a part.
func marshal(what string, value any, reader lossless.Reader) ([]byte, error) {
	encoded, err := json.Marshal(value)
	if err == nil {
		err = lossless.Check(value, reader)
	}
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "encode %s: %v", what, err)
	}
	return encoded, nil
}
