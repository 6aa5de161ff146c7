package eventdata

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/schema/check"
)

// Type is an event type with the fields that its data may have.
type Type struct {
	Name string
	// Checks is nil if types.yaml does not have the type. Then all data is taken.
	Checks         *check.Type
	data, Response any            // schemas; nil: all data is taken
	schemas        map[string]any // to which they may refer
	// Properties are the data's properties, by name. Open: there may be others, of the shape others.
	Properties map[string]Shape
	Open       bool
	others     Shape
}

// NewType finds the fields in the schema of a type.
func NewType(t *check.Type) *Type {
	var encoded struct {
		Data     any            `json:"data"`
		Response any            `json:"response"`
		Schemas  map[string]any `json:"schemas"`
	}
	d := json.NewDecoder(bytes.NewReader(t.Bundle()))
	d.UseNumber()          // the description in OpenAPI keeps all digits
	_ = d.Decode(&encoded) // it is JSON
	e := &Type{Name: t.Name(), Checks: t, data: encoded.Data, Response: encoded.Response, schemas: encoded.Schemas}
	e.findProperties()
	return e
}

// Declares reports whether the type names a field. The type may be nil.
func (t *Type) Declares(field string) bool {
	if t == nil {
		return false
	}
	_, ok := t.Properties[field]
	return ok
}

// Takes reports whether the data may have a field.
func (t *Type) Takes(field string) bool { return t.Open || t.Declares(field) }

// ShapeOf returns the shape of a field, even if the type does not declare the field.
func (t *Type) ShapeOf(field string) Shape {
	if s, ok := t.Properties[field]; ok {
		return s
	}
	return t.others
}

// IsUnrecorded reports whether the type is a request that never enters the history.
func (t *Type) IsUnrecorded() bool {
	return t.Checks != nil && t.Checks.Kind() == event.KindRequest && !t.Checks.Recorded()
}

// CheckData returns where data does not fit.
func (t *Type) CheckData(data []byte) error {
	if t.Checks == nil {
		return nil
	}
	return t.Checks.CheckData(headers.ContentJSON, data)
}

// FileFields returns the fields of a type that can take files.
func (t *Type) FileFields() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(t.Properties)) {
		if s := t.Properties[name]; s.Kinds.Has(KindObject) || s.Items.Has(KindObject) {
			names = append(names, name)
		}
	}
	return names
}

// DefaultFileField gets a raw body, unless the type has exactly one field for objects.
const DefaultFileField = "file"

// RawField returns the field that gets a raw body.
func (t *Type) RawField() string {
	if names := t.FileFields(); len(names) == 1 {
		return names[0]
	}
	return DefaultFileField
}
