package check

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
)

// YAML returns the file as Parse reads it, without the schemas that no type refers to. The types may
// come from Decode: then they must be from one file, or two schemas may have one name, which is an
// error.
func (f *File) YAML() ([]byte, error) {
	schemas, err := f.schemas(func(t *Type) map[string]any { return t.schemas })
	if err != nil {
		return nil, err
	}
	types := map[string]any{}
	for _, t := range f.Types {
		m := t.members()
		if t.kind == event.KindNotification {
			delete(m, inKind)
		}
		types[t.name] = m
	}
	closed := make([]any, len(f.Closed))
	for i, prefix := range f.Closed {
		closed[i] = prefix
	}
	return writeYAML([]member{{"set", f.Set}, {"types", types}, {"closed", closed}, {"schemas", schemas}})
}

// schemas returns the schemas of all types, by name.
func (f *File) schemas(of func(*Type) map[string]any) (map[string]any, error) {
	all := map[string]any{}
	for _, t := range f.Types {
		for name, schema := range of(t) {
			other, there := all[name]
			if there && string(appendJSON(nil, other)) != string(appendJSON(nil, schema)) {
				return nil, event.Errorf(event.CodeInvalid, "set %s: two types refer to different schemas by the name %s", quote(f.Set), name)
			}
			all[name] = schema
		}
	}
	return all, nil
}

// member is a part of a document that is written in a certain order.
type member struct {
	name  string
	value any
}

// writeYAML writes a document with its members in their order, without those that are empty.
func writeYAML(members []member) ([]byte, error) {
	root := &yaml.Node{Kind: yaml.MappingNode}
	for _, m := range members {
		if n := toYAML(m.value); n.Kind == yaml.ScalarNode || len(n.Content) > 0 {
			root.Content = append(root.Content, scalar("!!str", m.name), n)
		}
	}
	text, err := yaml.Dump(root)
	if err != nil {
		return nil, fmt.Errorf("write YAML: %w", err)
	}
	return text, nil
}

// toYAML is the inverse of fromYAML. Names are in the order of their bytes.
func toYAML(v any) *yaml.Node {
	switch v := v.(type) {
	case nil:
		return scalar("!!null", "null")
	case bool:
		return scalar("!!bool", strconv.FormatBool(v))
	case json.Number:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: string(v)}
	case string:
		return quotedIfNumber(v)
	case []any:
		n := &yaml.Node{Kind: yaml.SequenceNode}
		for _, item := range v {
			n.Content = append(n.Content, toYAML(item))
		}
		return n
	case map[string]any:
		n := &yaml.Node{Kind: yaml.MappingNode}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			n.Content = append(n.Content, quotedIfNumber(name), toYAML(v[name]))
		}
		return n
	}
	panic(fmt.Sprintf("a %T is no JSON value", v))
}

// quotedIfNumber returns a text in quotes if fromScalar would take it for a number.
func quotedIfNumber(s string) *yaml.Node {
	n := scalar("!!str", s)
	if _, ok := parseNumber(s); ok {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

func scalar(tag, value string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: tag, Value: value}
}
