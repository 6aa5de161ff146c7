package registry

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// TypeAt returns a type as it was when the event at a position came; 0: as it is now. The error is
// not_found if it was not registered then.
func TypeAt(v *core.View, name string, at event.Position) (Type, error) {
	if at == 0 {
		row, err := v.Get(machineName, key(kindType, name))
		if err != nil {
			return Type{}, err
		}
		if row == nil {
			return Type{}, event.Errorf(event.CodeNotFound, "event type %q is not registered", name)
		}
		return parseType(name, row)
	}
	changes := v.Journal().Read(log.Query{Stream: event.TypesStream, To: at, Reverse: true})
	defer changes.Close()
	for changes.Next() {
		r := changes.Record()
		t, found, err := typeIn(r.Event, name)
		if found || err != nil {
			return t, err
		}
	}
	if err := changes.Err(); err != nil {
		return Type{}, fmt.Errorf("read changes of event types: %w", err)
	}
	return Type{}, event.Errorf(event.CodeNotFound, "event type %q was not registered at position %d", name, at)
}

// typeIn returns the type that an event of a change has brought.
func typeIn(encoded []byte, name string) (t Type, found bool, err error) {
	var data struct {
		Number  uint64                     `json:"number"`
		Set     string                     `json:"set"`
		Types   map[string]json.RawMessage `json:"types"`
		Deleted []string                   `json:"deleted"`
	}
	h, err := event.ScanHeader(encoded)
	if err == nil {
		err = json.Unmarshal(h.Data, &data)
	}
	if err != nil {
		return t, false, fmt.Errorf("read change of event types: %w", err)
	}
	if slices.Contains(data.Deleted, name) {
		return t, true, event.Errorf(event.CodeNotFound, "event type %q was not registered any more", name)
	}
	is, found := data.Types[name]
	return Type{Name: name, Set: data.Set, Number: data.Number, Encoded: is}, found, nil
}
