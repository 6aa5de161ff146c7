package eventrow

import (
	"encoding/json"
	"fmt"

	"github.com/edri-io/edri/event"
)

// SetExtensions is the reverse of Extensions. It leaves out the origin that a server has set.
func SetExtensions(e *event.Event, column []byte) error {
	var members map[string]any
	if err := json.Unmarshal(column, &members); err != nil {
		return err
	}
	e.Extensions = make(map[string]event.Value, len(members))
	for name, member := range members {
		value, ok := valueOf(member)
		switch {
		case !ok:
			return fmt.Errorf("%q is no string, boolean or integer", name)
		case name == "dataschema":
			e.DataSchema = value.String()
		case name == "datacontenttype":
			e.DataContentType = value.String()
		default:
			e.Extensions[name] = value
		}
	}
	if e.NamesOrigin() {
		delete(e.Extensions, event.AttrOrigin)
	}
	return nil
}

func valueOf(member any) (event.Value, bool) {
	switch v := member.(type) {
	case string:
		return event.String(v), true
	case bool:
		return event.Bool(v), true
	case float64:
		return event.Integer(int32(v)), float64(int32(v)) == v
	}
	return event.Value{}, false
}
