package check

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
)

// values are those of an enum or a const. To find one takes the same time however many there are.
type values struct {
	words kinds // null, true and false
	texts map[string]bool
	keys  map[string]bool // of numbers, arrays and objects, as appendKey makes them
	// containers is the length of the longest key of an array or object.
	containers int
}

func newValues(list []any) *values {
	v := &values{texts: map[string]bool{}, keys: map[string]bool{}}
	for _, item := range list {
		v.add(item)
	}
	return v
}

func (v *values) add(item any) {
	switch item := item.(type) {
	case nil, bool:
		v.words |= kindOf(item)
	case string:
		v.texts[item] = true
	default:
		key := appendKey(nil, item)
		v.keys[string(key)] = true
		if isContainer(item) {
			v.containers = max(v.containers, len(key))
		}
	}
}

func (v *values) has(item any) bool {
	switch item := item.(type) {
	case nil, bool:
		return v.words&kindOf(item) != 0
	case string:
		return v.texts[item]
	}
	if isContainer(item) && sizeOf(item, v.containers) > v.containers {
		return false
	}
	return v.keys[string(appendKey(nil, item))]
}

func (v *values) hasNumber(n number) bool {
	var key [32]byte
	return v.keys[string(n.appendKey(key[:0]))]
}

// distinct returns a list without the values that repeat an earlier one.
func distinct(list []any) []any {
	seen, first := newValues(nil), make([]any, 0, len(list))
	for _, item := range list {
		if !seen.has(item) {
			seen.add(item)
			first = append(first, item)
		}
	}
	return first
}

// appendKey appends bytes that are the same for two JSON values exactly if the values are equal.
func appendKey(b []byte, v any) []byte {
	switch v := v.(type) {
	case json.Number:
		return number{text: []byte(v)}.appendKey(b)
	case string:
		b = strconv.AppendInt(append(b, '"'), int64(len(v)), 10)
		return append(append(b, ':'), v...)
	case []any:
		b = append(b, '[')
		for _, item := range v {
			b = append(appendKey(b, item), ',')
		}
		return append(b, ']')
	case map[string]any:
		b = append(b, '{')
		for _, name := range slices.Sorted(maps.Keys(v)) {
			b = append(appendKey(appendKey(b, name), v[name]), ',')
		}
		return append(b, '}')
	}
	return appendJSON(b, v)
}

// sizeOf counts the values in a value and the bytes of its strings, until they are more than most. The
// value's key is at least that long.
func sizeOf(v any, most int) int {
	size := 1
	switch v := v.(type) {
	case string:
		size += len(v)
	case []any:
		for i := 0; i < len(v) && size <= most; i++ {
			size += sizeOf(v[i], most-size)
		}
	case map[string]any:
		for name, item := range v {
			size += len(name) + sizeOf(item, most-size)
			if size > most {
				break
			}
		}
	}
	return size
}

// sameValue reports whether two JSON values are equal for a schema: 1 and 1.0 are.
func sameValue(a, b any) bool {
	switch a := a.(type) {
	case json.Number:
		b, ok := b.(json.Number)
		return ok && (a == b || string(appendKey(nil, a)) == string(appendKey(nil, b)))
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, sameValue)
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, sameValue)
	}
	return a == b // of nil, bool or string; another type differs
}

func isContainer(v any) bool {
	switch v.(type) {
	case []any, map[string]any:
		return true
	}
	return false
}

// kindOf returns the JSON type of a value.
func kindOf(v any) kinds {
	switch v := v.(type) {
	case nil:
		return isNull
	case bool:
		if v {
			return isTrue
		}
		return isFalse
	case json.Number:
		if n, _ := parseNumber(string(v)); n.isInteger() {
			return isWhole
		}
		return isFraction
	case string:
		return isText
	case []any:
		return isArray
	}
	return isObject
}
