package check

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// rewriter makes the schemas that the library gets. They mean the same, and their steps are
// counted: each has a format, which the library asks before it goes deeper into the schema.
// An extension of the library's vocabulary would be asked at the end, and not at all where a
// schema under not or if does not fit, however long that took.
type rewriter struct {
	formats map[string]format
}

// format checks a value for the library, and counts the steps.
type format func(v any, count *counter) error

func (r *rewriter) schema(v any) any {
	schema, ok := v.(map[string]any)
	if !ok {
		return v
	}
	out := map[string]any{}
	weight := 1
	for word, value := range schema {
		switch k := keywords[word]; {
		case k.by == byNobody || word == "enum" || word == "const":
		case word == "$ref":
			out[word] = "#/$defs/" + strings.TrimPrefix(value.(string), schemasPrefix)
		case k.holds != noSchema:
			out[word] = mapSchemas(word, value, r.schema)
		default:
			out[word] = value
			weight += weightOf(value)
		}
	}
	for _, word := range []string{"enum", "const"} {
		if list, ok := valuesOf(word, schema); ok {
			all, _ := out["allOf"].([]any)
			out["allOf"] = append(all, r.values(list, reason(word, schema)))
		}
	}
	name := fmt.Sprintf("steps-%d", weight)
	r.formats[name] = func(v any, count *counter) error {
		count.add(weight + countMembers(v)/4)
		return nil
	}
	out["format"] = name
	return out
}

// values returns a schema that looks a value up in a list. The library would compare it with each item.
func (r *rewriter) values(list []any, reason string) any {
	name := fmt.Sprintf("values-%d", len(r.formats))
	set, refusal := newValues(list), errors.New(reason)
	r.formats[name] = func(v any, count *counter) error {
		if text, ok := v.(string); ok {
			count.add(len(text) / 4096)
		} else if isContainer(v) && sizeOf(v, set.containers) > set.containers {
			count.add(set.containers / 256)
		} else if isContainer(v) {
			count.add(len(appendJSON(nil, v)) / 64)
		}
		if !set.has(v) {
			return refusal
		}
		return nil
	}
	return map[string]any{"format": name}
}

// valuesOf returns the values of a schema's enum or const, which word names.
func valuesOf(word string, schema map[string]any) ([]any, bool) {
	v, ok := schema[word]
	if ok && word == "enum" {
		return v.([]any), true
	}
	return []any{v}, ok
}

// weightOf returns about how many steps it takes to compare data with the value of a keyword. The
// library takes microseconds for a number.
func weightOf(v any) int {
	weight := len(appendJSON(nil, v)) / 256
	if _, ok := v.(json.Number); ok {
		weight += 3
	}
	return weight
}

// countMembers returns how many items or properties a value has.
func countMembers(v any) int {
	switch v := v.(type) {
	case []any:
		return len(v)
	case map[string]any:
		return len(v)
	}
	return 0
}
