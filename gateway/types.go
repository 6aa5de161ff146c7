package gateway

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema/check"
)

// eventType is an event type with the fields that its data may have.
type eventType struct {
	name string
	// checks is nil if types.yaml does not have the type. Then all data is taken.
	checks         *check.Type
	data, response any // schemas; nil: all data is taken
	// properties are the schemas of the data's properties, by name. open: there may be others.
	properties map[string]any
	open       bool
	schemas    map[string]any // to which they may refer
}

// loadTypes reads types.yaml, if the site has one.
func (l *loader) loadTypes() {
	l.site.types = map[string]*eventType{}
	text, ok := l.readText(typesFile, false)
	if !ok {
		return
	}
	file, err := check.Parse(typesFile, text)
	if err != nil {
		l.faults.addFrom(typesFile, event.AsError(err).Message)
		return
	}
	l.site.name, l.site.typesText = file.Set, text
	for _, t := range file.Types {
		l.site.types[t.Name()] = newEventType(t)
	}
}

// typeOf returns a type by its name, also one that types.yaml does not have.
func (s *Site) typeOf(name string) *eventType {
	if t := s.types[name]; t != nil {
		return t
	}
	return &eventType{name: name, open: true}
}

func newEventType(t *check.Type) *eventType {
	var encoded struct {
		Data     any            `json:"data"`
		Response any            `json:"response"`
		Schemas  map[string]any `json:"schemas"`
	}
	_ = json.Unmarshal(t.Bundle(), &encoded) // it is JSON
	e := &eventType{
		name: t.Name(), checks: t, data: encoded.Data, response: encoded.Response,
		properties: map[string]any{}, schemas: encoded.Schemas,
	}
	e.open = e.gather(encoded.Data, map[string]bool{}) || len(e.properties) == 0
	return e
}

// gather notes the properties that a schema has, and reports whether there may be others.
func (t *eventType) gather(schema any, seen map[string]bool) (open bool) {
	object, ok := schema.(map[string]any)
	if !ok {
		return schema != false
	}
	if ref, ok := object["$ref"].(string); ok && !seen[ref] {
		seen[ref] = true
		open = t.gather(t.schemas[strings.TrimPrefix(ref, refPrefix)], seen)
	}
	properties, _ := object["properties"].(map[string]any)
	for name, property := range properties {
		if _, there := t.properties[name]; !there {
			t.properties[name] = property
		}
	}
	for _, word := range []string{"allOf", "anyOf", "oneOf"} {
		list, _ := object[word].([]any)
		for _, part := range list {
			t.gather(part, seen)
		}
	}
	for _, word := range []string{"if", "then", "else"} {
		if part, ok := object[word]; ok {
			t.gather(part, seen)
		}
	}
	others, given := object["additionalProperties"]
	return open || given && others != false || object["patternProperties"] != nil
}

const refPrefix = "#/schemas/"

// takes reports whether the data may have a field.
func (t *eventType) takes(field string) bool {
	_, ok := t.properties[field]
	return ok || t.open
}

// maxReferences is how many schemas that refer to another one are followed.
const maxReferences = 10

// resolve returns a schema, or the one to which it refers.
func (t *eventType) resolve(schema any) map[string]any {
	for range maxReferences {
		object, _ := schema.(map[string]any)
		ref, ok := object["$ref"].(string)
		if !ok {
			return object
		}
		schema = t.schemas[strings.TrimPrefix(ref, refPrefix)]
	}
	return nil
}

// allows reports whether a schema allows one of the JSON types. One that names no type allows none
// here: a text is then taken as it is.
func (t *eventType) allows(schema any, kinds ...string) bool {
	switch named := t.resolve(schema)["type"].(type) {
	case string:
		return slices.Contains(kinds, named)
	case []any:
		return slices.ContainsFunc(named, func(v any) bool {
			name, _ := v.(string)
			return slices.Contains(kinds, name)
		})
	}
	return false
}

// isUnrecorded reports whether the type is a request that never enters the history.
func (t *eventType) isUnrecorded() bool {
	return t.checks != nil && t.checks.Kind() == event.KindRequest && !t.checks.Recorded()
}

// checkData returns where data does not fit.
func (t *eventType) checkData(data []byte) error {
	if t.checks == nil {
		return nil
	}
	return t.checks.CheckData(contentJSON, data)
}
