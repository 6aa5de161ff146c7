package jsonread

import (
	"strconv"
	"strings"
)

// Members calls f with the name and value of each field of a JSON object. It reports whether the input is exactly one
// valid object.
func Members(text []byte, f func(name, v Value)) bool {
	r := Reader{Rest: text}
	r.object(func(name Value) {
		if v := r.Value(); v.Kind != 0 {
			f(name, v)
		}
	})
	return r.Ended()
}

// Member returns the value of a member of a JSON object. Its Kind is 0 if the member is missing.
func Member(object []byte, name string) Value {
	r := Reader{Rest: object}
	return r.at([]string{name})
}

// NumberOf returns a member of a JSON object as an unsigned integer, or 0 if there is no such integer.
func NumberOf(object []byte, name string) uint64 {
	n, _ := strconv.ParseUint(string(Member(object, name).Raw), 10, 64)
	return n
}

// TextIn returns the named field of a JSON object, or "" if that field is not a string.
func TextIn(data []byte, name string) string {
	if v := Member(data, name); v.Kind == '"' {
		return v.Text()
	}
	return ""
}

// Pointed returns the string, number or boolean at a JSON pointer (RFC 6901). It ignores any bytes after the first JSON
// value in data.
func Pointed(data []byte, pointer string) (value string, isNumber, ok bool) {
	path := strings.Split(pointer[1:], "/")
	for i, token := range path {
		path[i] = strings.ReplaceAll(strings.ReplaceAll(token, "~1", "/"), "~0", "~")
	}
	r := Reader{Rest: data}
	switch v := r.at(path); v.Kind {
	case '"':
		return v.Text(), false, true
	case '0', 't', 'f':
		return string(v.Raw), v.Kind == '0', true
	}
	return "", false, false
}
