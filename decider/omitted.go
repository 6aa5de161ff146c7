package decider

import (
	"encoding/json"
	"reflect"
	"strings"

	"github.com/edri-io/edri/event"
)

// checkOmitted fails if a JSON tag leaves a part out of a state, so that Evolve would get another state from a snapshot.
// The value must have JSON, and so no cycles.
func checkOmitted(v reflect.Value) error {
	if !v.IsValid() {
		return nil
	}
	if t := reflect.PointerTo(v.Type()); t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return nil
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return checkOmitted(v.Elem())
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, item := range v.Seq2() {
			if err := checkOmitted(item); err != nil {
				return err
			}
		}
	case reflect.Struct:
		for field, item := range v.Fields() {
			if err := checkField(field, item); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkField(field reflect.StructField, v reflect.Value) error {
	switch tag := field.Tag.Get("json"); {
	case v.IsZero():
		return nil
	case tag == "-":
		return event.Errorf(event.CodeInvalid, `a snapshot would lose the state's field %s: remove its tag "-", or set it in an UnmarshalJSON method`, field.Name)
	case v.Kind() == reflect.Map && v.Len() == 0 && strings.Contains(tag, ",omitempty"):
		return event.Errorf(event.CodeInvalid, "a snapshot would turn the state's empty map %s into nil: replace omitempty with omitzero", field.Name)
	case field.IsExported() || field.Anonymous:
		return checkOmitted(v)
	}
	return nil
}
