package check

import (
	"encoding/json"
	"fmt"
	"strings"

	"pgregory.net/rapid"
)

// Few names and values, so that schemas and data often meet.
var (
	someNames   = []string{"a", "b", "c/d~", "ä", ""}
	someTexts   = []string{"", "a", "b", "ää", "a\"\n", "😀"}
	someNumbers = []string{"0", "-0.0", "1", "1.0", "2", "-1", "0.5", "-0.5", "1.25", "15e-1", "1e2", "100", "1e400", "123456789012345678901", "999999999999999999"}
)

// drawer draws schemas and data for a test.
type drawer struct {
	*rapid.T
	// all: schemas have keywords for the library too.
	all bool
}

func pick[T any](d drawer, from []T) T { return rapid.SampledFrom(from).Draw(d.T, "pick") }

// chance reports true once in n times.
func (d drawer) chance(n int) bool { return rapid.IntRange(1, n).Draw(d.T, "chance") == n }

func (d drawer) count(most int) int { return rapid.IntRange(0, most).Draw(d.T, "count") }

// schemas draws the schemas A and B.
func (d drawer) schemas() map[string]any {
	return map[string]any{"A": d.object(2), "B": d.object(2)}
}

// schema draws a schema that has others within it up to a depth.
func (d drawer) schema(depth int) any {
	switch {
	case d.chance(12):
		return !d.chance(4)
	case d.chance(8):
		ref := map[string]any{"$ref": schemasPrefix + pick(d, []string{"A", "B"})}
		if d.chance(4) {
			ref["title"] = "a note"
		}
		return ref
	}
	return d.object(depth)
}

func (d drawer) object(depth int) map[string]any {
	s := map[string]any{}
	if !d.chance(4) {
		s["type"] = pick(d, types)
	} else if d.chance(2) {
		s["type"] = []any{"null", pick(d, types[1:])}
	}
	for _, word := range []string{"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"} {
		if d.chance(10) {
			s[word] = json.Number(pick(d, someNumbers))
		}
	}
	for _, word := range []string{"minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties"} {
		if d.chance(12) {
			s[word] = json.Number(fmt.Sprint(d.count(3)))
		}
	}
	if d.chance(8) {
		s["enum"] = distinct([]any{d.value(0), d.value(0), d.value(1)})
	} else if d.chance(15) {
		s["const"] = d.value(0)
	}
	if d.chance(4) {
		s["required"] = []any{"a", "b"}[:1+d.count(1)]
	}
	if depth == 0 {
		return s
	}
	if d.chance(2) {
		s["properties"] = d.named(depth)
	}
	if d.chance(6) {
		s["additionalProperties"] = d.schema(depth - 1)
	}
	if d.chance(3) {
		s["items"] = d.schema(depth - 1)
	}
	if d.all {
		d.addOthers(s, depth)
	}
	return s
}

func (d drawer) named(depth int) map[string]any {
	named := map[string]any{}
	for range d.count(3) {
		named[pick(d, someNames)] = d.schema(depth - 1)
	}
	return named
}

// addOthers adds keywords for the library.
func (d drawer) addOthers(s map[string]any, depth int) {
	for _, word := range []string{"not", "if", "then", "else", "contains", "propertyNames", "unevaluatedProperties", "unevaluatedItems"} {
		if d.chance(15) {
			s[word] = d.object(depth - 1)
		}
	}
	for _, word := range []string{"allOf", "anyOf", "oneOf", "prefixItems"} {
		if d.chance(15) {
			s[word] = []any{d.object(depth - 1), d.object(depth - 1)}
		}
	}
	if d.chance(15) {
		s["uniqueItems"] = true
	}
	if d.chance(15) {
		s["multipleOf"] = json.Number(pick(d, []string{"2", "0.5", "1e-2"}))
	}
	if d.chance(15) {
		s["pattern"] = "^a"
	}
	if d.chance(15) {
		s["patternProperties"] = map[string]any{"a|b": d.object(depth - 1)}
	}
	if d.chance(15) {
		s["dependentRequired"] = map[string]any{"a": []any{"b"}}
	}
	if d.chance(15) {
		s["dependentSchemas"] = map[string]any{"b": d.object(depth - 1)}
	}
}

// value draws any JSON value.
func (d drawer) value(depth int) any {
	n := 4
	if depth > 0 {
		n = 6
	}
	switch rapid.IntRange(1, n).Draw(d.T, "kind") {
	case 1:
		return nil
	case 2:
		return d.chance(2)
	case 3:
		return json.Number(pick(d, someNumbers))
	case 4:
		return pick(d, someTexts)
	case 5:
		list := []any{}
		for range d.count(3) {
			list = append(list, d.value(depth-1))
		}
		return list
	default:
		object := map[string]any{}
		for range d.count(3) {
			object[pick(d, someNames)] = d.value(depth - 1)
		}
		return object
	}
}

// fitting draws a value that often fits the schema.
func (d drawer) fitting(v any, schemas map[string]any, depth int) any {
	s, ok := v.(map[string]any)
	if !ok || depth == 0 || d.chance(20) {
		return d.value(1)
	}
	if ref, ok := s["$ref"].(string); ok {
		return d.fitting(schemas[strings.TrimPrefix(ref, schemasPrefix)], schemas, depth-1)
	}
	for _, word := range []string{"anyOf", "oneOf", "allOf"} {
		if list, ok := s[word].([]any); ok && len(s) == 1 {
			return d.fitting(pick(d, list), schemas, depth)
		}
	}
	if list, ok := s["enum"].([]any); ok {
		return pick(d, list)
	}
	if v, ok := s["const"]; ok {
		return v
	}
	typ := pick(d, types)
	switch t := s["type"].(type) {
	case string:
		typ = t
	case []any:
		typ = pick(d, t).(string)
	}
	switch typ {
	case "null":
		return nil
	case "boolean":
		return d.chance(2)
	case "integer", "number":
		return json.Number(pick(d, someNumbers))
	case "string":
		return pick(d, someTexts)
	case "array":
		list := []any{}
		for range d.count(3) {
			list = append(list, d.fitting(s["items"], schemas, depth-1))
		}
		return list
	}
	object := map[string]any{}
	named, _ := s["properties"].(map[string]any)
	required, _ := s["required"].([]any)
	for _, name := range someNames {
		is := false
		for _, r := range required {
			is = is || r == name
		}
		if of, ok := named[name]; ok && (is || d.chance(2)) {
			object[name] = d.fitting(of, schemas, depth-1)
		} else if is || d.chance(10) {
			object[name] = d.fitting(s["additionalProperties"], schemas, depth-1)
		}
	}
	return object
}

// text writes a value as JSON in one of many ways.
func (d drawer) text(v any) string {
	space := pick(d, []string{"", "", "", " ", "\n\t\r "})
	switch v := v.(type) {
	case string:
		return space + d.quoted(v)
	case []any:
		items := make([]string, len(v))
		for i, item := range v {
			items[i] = d.text(item)
		}
		return "[" + strings.Join(items, ",") + space + "]"
	case map[string]any:
		var items []string
		for _, name := range rapid.Permutation(someNames).Draw(d.T, "order") {
			if value, ok := v[name]; ok {
				items = append(items, d.quoted(name)+space+":"+d.text(value))
			}
		}
		return space + "{" + strings.Join(items, ",") + "}"
	}
	return string(appendJSON([]byte(space), v)) + space
}

func (d drawer) quoted(s string) string {
	text := string(appendJSON(nil, s))
	switch {
	case d.chance(10):
		return strings.ReplaceAll(text, "a", `\u0061`)
	case d.chance(10):
		return strings.ReplaceAll(text, "😀", `\uD83d\uDE00`)
	}
	return text
}
