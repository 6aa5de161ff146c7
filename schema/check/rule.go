package check

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// rule is a schema whose keywords the scanner applies, compiled for it. It does not change.
type rule struct {
	schema map[string]any // as it was written, for the reasons of failures
	types  kinds          // none: the schema is false
	values *values        // of enum or const; nil: any

	bounds []bound // of numbers
	// Sizes of strings in characters, of arrays and objects.
	length, items, members size

	properties []property
	index      map[string]int // of the properties, by name
	required   int            // how many properties are
	others     *rule          // of the other properties
	item       *rule
}

type property struct {
	name     string
	rule     *rule
	required bool
}

type size struct{ least, most int }

// bound is a keyword such as minimum. A number fits if sign * compare(number, limit) >= least.
type bound struct {
	word        string
	limit       number
	sign, least int
}

// kinds is a set of JSON types.
type kinds uint8

const (
	isNull kinds = 1 << iota
	isTrue
	isFalse
	isWhole    // a number that is an integer
	isFraction // one that is none
	isText
	isArray
	isObject

	isBoolean = isTrue | isFalse
	isNumeric = isWhole | isFraction
	isAny     = isNull | isBoolean | isNumeric | isText | isArray | isObject
)

var kindsOf = map[string]kinds{
	"null": isNull, "boolean": isBoolean, "integer": isWhole, "number": isNumeric,
	"string": isText, "array": isArray, "object": isObject,
}

// anything is the rule of the schema true.
var anything = newRule(nil, isAny)

func newRule(schema map[string]any, types kinds) *rule {
	unbound := size{0, math.MaxInt}
	r := &rule{schema: schema, types: types, length: unbound, items: unbound, members: unbound}
	r.others, r.item = r, r // of anything
	return r
}

// ruler makes the rules of schemas without keywords for the library.
type ruler struct {
	schemas map[string]any
	named   map[string]*rule
}

func (c *ruler) rule(v any) *rule {
	schema, ok := v.(map[string]any)
	if !ok {
		if v == true {
			return anything
		}
		return newRule(nil, 0)
	}
	if ref, ok := schema["$ref"].(string); ok {
		return c.reference(strings.TrimPrefix(ref, schemasPrefix))
	}
	r := newRule(nil, 0)
	c.fill(r, schema)
	return r
}

func (c *ruler) reference(name string) *rule {
	if r := c.named[name]; r != nil {
		return r
	}
	schema, ok := c.schemas[name].(map[string]any)
	if _, again := schema["$ref"]; !ok || again {
		return c.rule(c.schemas[name]) // not in a circle, as checkLoops says
	}
	r := newRule(nil, 0)
	c.named[name] = r // before its properties, which may refer to it
	c.fill(r, schema)
	return r
}

// fill makes r the rule of a schema.
func (c *ruler) fill(r *rule, schema map[string]any) {
	*r = *newRule(schema, typesOf(schema))
	if list, ok := schema["enum"].([]any); ok {
		r.values = newValues(list)
	} else if v, ok := schema["const"]; ok {
		r.values = newValues([]any{v})
	}
	r.length = newSize(schema, "minLength", "maxLength")
	r.items = newSize(schema, "minItems", "maxItems")
	r.members = newSize(schema, "minProperties", "maxProperties")
	r.bounds = newBounds(schema)
	r.others, r.item = anything, anything
	if v, ok := schema["additionalProperties"]; ok {
		r.others = c.rule(v)
	}
	if v, ok := schema["items"]; ok {
		r.item = c.rule(v)
	}
	c.addProperties(r, schema)
}

func (c *ruler) addProperties(r *rule, schema map[string]any) {
	r.index = map[string]int{}
	add := func(name string, of *rule) {
		r.index[name] = len(r.properties)
		r.properties = append(r.properties, property{name: name, rule: of})
	}
	named, _ := schema["properties"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(named)) {
		add(name, c.rule(named[name]))
	}
	list, _ := schema["required"].([]any)
	for _, v := range list {
		name := v.(string)
		if _, ok := r.index[name]; !ok {
			add(name, r.others)
		}
		r.properties[r.index[name]].required = true
	}
	r.required = len(list)
}

func newSize(schema map[string]any, least, most string) size {
	s := size{0, math.MaxInt}
	if v, ok := schema[least].(json.Number); ok {
		s.least, _ = strconv.Atoi(string(v))
	}
	if v, ok := schema[most].(json.Number); ok {
		s.most, _ = strconv.Atoi(string(v))
	}
	return s
}

func newBounds(schema map[string]any) (bounds []bound) {
	for _, b := range []bound{
		{word: "minimum", sign: 1},
		{word: "maximum", sign: -1},
		{word: "exclusiveMinimum", sign: 1, least: 1},
		{word: "exclusiveMaximum", sign: -1, least: 1},
	} {
		if v, ok := schema[b.word].(json.Number); ok {
			b.limit, _ = parseNumber(string(v))
			bounds = append(bounds, b)
		}
	}
	return bounds
}
