package eventdata

import (
	"encoding/json"
	"maps"
	"math/big"
	"slices"
	"strings"
)

// Object is a JSON object.
type Object = map[string]any

// Kinds is a set of JSON's types.
type Kinds uint8

const (
	kindNull Kinds = 1 << iota
	kindBoolean
	kindInteger
	kindFraction
	kindString
	KindArray
	KindObject

	anyKind = KindObject<<1 - 1
)

var kindsByName = map[string]Kinds{
	"null": kindNull, "boolean": kindBoolean, "integer": kindInteger, "number": kindInteger | kindFraction,
	"string": kindString, "array": KindArray, "object": KindObject,
}

// Has reports whether two sets have a kind in common.
func (k Kinds) Has(one Kinds) bool { return k&one != 0 }

// Shape is what the gateway must know of a field's schemas to convert its texts. It may allow more than
// they do, since package check has the last word.
type Shape struct {
	schemas []any
	// Kinds has the field's JSON types, and Items the types of an array's items. 0: the schemas name none.
	Kinds, Items Kinds
	// formatted: a string has a format, such as email. The check ignores formats, but handlers do not.
	formatted bool
}

// findProperties sets properties, open and others from the schema of the data.
func (t *Type) findProperties() {
	declared, closed := map[string][]any{}, false
	var others []any
	t.eachPart(t.data, []string{"allOf", "anyOf", "oneOf", "if", "then", "else", "dependentSchemas"}, func(part Object) {
		properties, _ := part["properties"].(Object)
		for name, schema := range properties {
			declared[name] = append(declared[name], schema)
		}
	})
	t.eachPart(t.data, []string{"allOf"}, func(part Object) {
		others = append(others, subschemas(part, "patternProperties")...)
		for _, schema := range subschemas(part, "additionalProperties") {
			if schema == false {
				closed = true
			} else {
				others = append(others, schema)
			}
		}
	})
	t.Open, t.others = len(others) > 0 || len(declared) == 0 && !closed, t.newShape(others)
	t.Properties = make(map[string]Shape, len(declared))
	for name, schemas := range declared {
		t.Properties[name] = t.newShape(schemas)
	}
}

func (t *Type) newShape(schemas []any) Shape {
	s := Shape{schemas: schemas, Kinds: t.namedKinds(schemas)}
	var items []any
	for _, schema := range schemas {
		t.eachPart(schema, []string{"allOf", "anyOf", "oneOf"}, func(part Object) {
			s.formatted = s.formatted || part["format"] != nil
			items = slices.Concat(items, subschemas(part, "items"), subschemas(part, "prefixItems"))
		})
	}
	s.Items = t.namedKinds(items)
	return s
}

// namedKinds returns the kinds that any of the schemas allows, apart from schemas that allow all.
func (t *Type) namedKinds(schemas []any) (named Kinds) {
	known := map[string]Kinds{}
	for _, schema := range schemas {
		if k := t.kindsOf(schema, known); k != anyKind {
			named |= k
		}
	}
	return named
}

// kindsOf returns the kinds that a schema allows. known has the results for references.
func (t *Type) kindsOf(schema any, known map[string]Kinds) Kinds {
	part, ok := schema.(Object)
	if !ok {
		return anyKind
	}
	allowed := anyKind
	// oneOf narrows the kinds to those of some alternatives, if there are any.
	oneOf := func(alternatives []any, kindsOf func(any) Kinds) {
		var some Kinds
		for _, alternative := range alternatives {
			some |= kindsOf(alternative)
		}
		if len(alternatives) > 0 {
			allowed &= some
		}
	}
	oneOf(listOf(part["type"]), func(name any) Kinds { return kindsByName[name.(string)] })
	oneOf(listOf(part["enum"]), kindOfValue)
	if value, ok := part["const"]; ok {
		allowed &= kindOfValue(value)
	}
	for _, word := range []string{"anyOf", "oneOf"} {
		oneOf(subschemas(part, word), func(inner any) Kinds { return t.kindsOf(inner, known) })
	}
	for _, inner := range subschemas(part, "allOf") {
		allowed &= t.kindsOf(inner, known)
	}
	if ref, ok := part["$ref"].(string); ok {
		if _, done := known[ref]; !done {
			known[ref] = t.kindsOf(t.target(ref), known) // package check refuses loops
		}
		allowed &= known[ref]
	}
	return allowed
}

func kindOfValue(v any) Kinds {
	switch v := v.(type) {
	case bool:
		return kindBoolean
	case json.Number:
		if r, ok := new(big.Rat).SetString(string(v)); ok && r.IsInt() {
			return kindInteger
		}
		return kindFraction
	case string:
		return kindString
	case []any:
		return KindArray
	case Object:
		return KindObject
	}
	return kindNull
}

// eachPart visits a schema, and the schemas to which its reference and the keywords lead.
func (t *Type) eachPart(schema any, keywords []string, visit func(Object)) {
	seen := map[string]bool{}
	var walk func(any)
	walk = func(schema any) {
		part, ok := schema.(Object)
		if !ok {
			return
		}
		visit(part)
		if ref, ok := part["$ref"].(string); ok && !seen[ref] {
			seen[ref] = true
			walk(t.target(ref))
		}
		for _, word := range keywords {
			for _, inner := range subschemas(part, word) {
				walk(inner)
			}
		}
	}
	walk(schema)
}

const refPrefix = "#/schemas/"

// target returns the schema to which a reference leads.
func (t *Type) target(ref string) any { return t.schemas[strings.TrimPrefix(ref, refPrefix)] }

// byName are the keywords that hold schemas by name. Other keywords hold one schema or a list.
var byName = []string{"properties", "patternProperties", "dependentSchemas"}

// subschemas returns the schemas that a keyword holds.
func subschemas(part Object, keyword string) (list []any) {
	if !slices.Contains(byName, keyword) {
		return listOf(part[keyword])
	}
	named, _ := part[keyword].(Object)
	for _, name := range slices.Sorted(maps.Keys(named)) {
		list = append(list, named[name])
	}
	return list
}

// listOf returns the items of a list, or a single value as a list.
func listOf(v any) []any {
	if list, ok := v.([]any); ok || v == nil {
		return list
	}
	return []any{v}
}
