package check

import (
	"net/url"
	"strings"

	"github.com/edri-io/edri/event"
)

// AsyncAPI returns a description of the file's event types in YAML, as of AsyncAPI 3.0. Version is
// that of the description.
//
// Each type is a channel with its name as the address. The application that the document describes
// sends notifications, and receives requests and tunnels. Programs read the schemas as draft 7 of
// JSON Schema: they ignore the few keywords that are younger, such as unevaluatedProperties.
func (f *File) AsyncAPI(version string) ([]byte, error) {
	document, err := f.asyncAPI(version)
	if err != nil {
		return nil, err
	}
	return writeYAML(document)
}

// AsyncAPIJSON returns the description of AsyncAPI in JSON.
func (f *File) AsyncAPIJSON(version string) ([]byte, error) {
	document, err := f.asyncAPI(version)
	if err != nil {
		return nil, err
	}
	object := map[string]any{}
	for _, m := range document {
		object[m.name] = m.value
	}
	return appendJSON(nil, object), nil
}

func (f *File) asyncAPI(version string) ([]member, error) {
	schemas, err := f.schemas((*Type).bundled)
	if err != nil {
		return nil, err
	}
	channels, operations := map[string]any{}, map[string]any{}
	for _, t := range f.Types {
		channels[t.name] = t.channel()
		operations[t.name] = t.operation()
	}
	components := map[string]any{}
	if len(schemas) > 0 {
		for name, schema := range schemas {
			schemas[name] = payload(schema)
		}
		components["schemas"] = schemas
	}
	return []member{
		{"asyncapi", "3.0.0"},
		{"info", map[string]any{"title": f.Set, "version": version}},
		{"defaultContentType", "application/json"},
		{"channels", channels},
		{"operations", operations},
		{"components", components},
	}, nil
}

// Names of the messages of a channel.
const (
	eventMessage    = "event"
	responseMessage = "response"
)

func (t *Type) channel() map[string]any {
	messages := map[string]any{eventMessage: message(t.name, t.forData)}
	if t.kind == event.KindRequest {
		messages[responseMessage] = message(t.name+".response", t.forResponse)
	}
	channel := map[string]any{"messages": messages}
	if !strings.ContainsAny(t.name, "{}") { // they stand for parameters in an address
		channel["address"] = t.name
	}
	return channel
}

func message(name string, p *part) map[string]any {
	m := map[string]any{"name": name}
	if p != nil {
		m["payload"] = payload(p.schema)
	}
	return m
}

func (t *Type) operation() map[string]any {
	messages := func(name string) []any { return []any{refer("channels", t.name, "messages", name)} }
	operation := map[string]any{
		"action":   "receive",
		"channel":  refer("channels", t.name),
		"messages": messages(eventMessage),
	}
	switch t.kind {
	case event.KindNotification:
		operation["action"] = "send"
	case event.KindRequest:
		operation["reply"] = map[string]any{"channel": refer("channels", t.name), "messages": messages(responseMessage)}
	}
	return operation
}

// refer returns a reference to a part of the document.
func refer(names ...string) map[string]any {
	var ref strings.Builder
	ref.WriteString("#")
	for _, name := range names {
		ref.WriteString("/" + url.PathEscape(escapePointer(name)))
	}
	return map[string]any{"$ref": ref.String()}
}

// payload returns a schema as AsyncAPI has it. true and false are not allowed at the top.
func payload(schema any) any {
	switch schema {
	case true:
		return map[string]any{}
	case false:
		return map[string]any{"not": map[string]any{}}
	}
	return moveReferences(schema)
}

// moveReferences returns a schema of a bundle whose references lead to the components of the document, and
// whose tuples are those of draft 7.
func moveReferences(v any) any {
	schema, ok := v.(map[string]any)
	if !ok {
		return v
	}
	out := map[string]any{}
	for word, value := range schema {
		value = mapSchemas(word, value, moveReferences)
		switch {
		case word == "prefixItems":
			word = "items"
		case word == "items" && schema["prefixItems"] != nil:
			word = "additionalItems"
		case word == "$ref":
			value = "#/components/schemas/" + strings.TrimPrefix(value.(string), schemasPrefix)
		}
		out[word] = value
	}
	return out
}
