package check

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema"
)

// Derive returns the event type of a Go value, with schemas that the Go types of its data follow
// from encoding/json:
//
//   - A field is required unless it has the option omitempty or omitzero. So a field that a later
//     version adds needs one of them.
//   - Other properties are allowed, or a new field would be refused.
//   - The tag jsonschema:"…" describes a field.
//   - A type that encodes itself is a string if it does so by MarshalText, else anything.
//
// Types that contain themselves, and fields with the option string, need a schema by hand: they
// are an error. Data of the types []byte and struct{} is not checked.
func Derive(of schema.Type) (*Type, error) {
	d := of.Describe()
	members := map[string]any{inKind: d.Kind}
	for member, t := range map[string]reflect.Type{inData: d.Data, inResponse: d.Response} {
		if t == nil || t == reflect.TypeFor[[]byte]() || t == reflect.TypeFor[struct{}]() {
			continue
		}
		derived, err := deriveSchema(t)
		if err != nil {
			return nil, event.Errorf(event.CodeInvalid, "derive schema of %s: %v", quote(d.Name), err)
		}
		members[member] = derived
	}
	t, err := newType("", d.Name, members, &shared{})
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "derive schema of %s: %v", quote(d.Name), err)
	}
	return t, nil
}

func deriveSchema(t reflect.Type) (any, error) {
	own := map[reflect.Type]*jsonschema.Schema{}
	if err := findOwn(t, own, map[reflect.Type]bool{}); err != nil {
		return nil, err
	}
	s, err := jsonschema.ForType(t, &jsonschema.ForOptions{TypeSchemas: own})
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	v, err := decode(text, maxFileLevels)
	if err != nil {
		return nil, err
	}
	openObjects(v)
	return v, nil
}

var (
	encodesJSON = reflect.TypeFor[json.Marshaler]()
	encodesText = reflect.TypeFor[encoding.TextMarshaler]()
)

// findOwn collects the types within t that encode themselves, and bytes, which are encoded as
// base64. The library looks at their fields and elements instead.
func findOwn(t reflect.Type, own map[reflect.Type]*jsonschema.Schema, seen map[reflect.Type]bool) error {
	if seen[t] {
		return nil
	}
	seen[t] = true
	pointer := reflect.PointerTo(t)
	switch {
	case t.Kind() == reflect.Pointer || t.Kind() == reflect.Interface:
	case t == reflect.TypeFor[time.Time]():
		own[t] = &jsonschema.Schema{Type: "string", Format: "date-time"}
		return nil
	case t.Implements(encodesJSON) || pointer.Implements(encodesJSON) && !t.Implements(encodesText):
		own[t] = &jsonschema.Schema{}
		return nil
	case t.Implements(encodesText):
		own[t] = &jsonschema.Schema{Type: "string"}
		return nil
	case pointer.Implements(encodesText):
		own[t] = &jsonschema.Schema{} // it depends on where the value stands
		return nil
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		own[t] = &jsonschema.Schema{Types: []string{"null", "string"}}
		return nil
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return findOwn(t.Elem(), own, seen)
	case reflect.Struct:
		for i := range t.NumField() {
			f := t.Field(i)
			if _, options, _ := strings.Cut(f.Tag.Get("json"), ","); strings.Contains(","+options+",", ",string,") {
				return fmt.Errorf("field %s of %v has the option string; write its schema by hand", f.Name, t)
			}
			if err := findOwn(f.Type, own, seen); err != nil {
				return err
			}
		}
	}
	return nil
}

// openObjects allows objects to have other properties. The library forbids them for structs.
func openObjects(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			openObjects(item)
		}
	case map[string]any:
		if v["additionalProperties"] == false {
			delete(v, "additionalProperties")
		}
		for _, item := range v {
			openObjects(item)
		}
	}
}
