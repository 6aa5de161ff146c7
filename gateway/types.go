package gateway

import (
	"bytes"
	"encoding/json"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema/check"
)

// eventType is an event type with the fields that its data may have.
type eventType struct {
	name string
	// checks is nil if types.yaml does not have the type. Then all data is taken.
	checks         *check.Type
	data, response any            // schemas; nil: all data is taken
	schemas        map[string]any // to which they may refer
	// properties are the data's properties, by name. open: there may be others, of the shape others.
	properties map[string]shape
	open       bool
	others     shape
	// keepsIndexes is set by the site's defaults, for all shapes.
	keepsIndexes bool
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
func (s *definition) typeOf(name string) *eventType {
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
	d := json.NewDecoder(bytes.NewReader(t.Bundle()))
	d.UseNumber()          // the description in OpenAPI keeps all digits
	_ = d.Decode(&encoded) // it is JSON
	e := &eventType{name: t.Name(), checks: t, data: encoded.Data, response: encoded.Response, schemas: encoded.Schemas}
	e.findProperties()
	return e
}

// declares reports whether the type names a field. The type may be nil.
func (t *eventType) declares(field string) bool {
	if t == nil {
		return false
	}
	_, ok := t.properties[field]
	return ok
}

// takes reports whether the data may have a field.
func (t *eventType) takes(field string) bool { return t.open || t.declares(field) }

func (t *eventType) shapeOf(field string) shape {
	s, ok := t.properties[field]
	if !ok {
		s = t.others
	}
	s.keepsIndexes = t.keepsIndexes
	return s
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
