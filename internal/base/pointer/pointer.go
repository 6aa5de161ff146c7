package pointer

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
)

// Parse returns the names of a pointer, which begins with a slash.
func Parse(text string) []string {
	parts := strings.Split(text[1:], "/")
	for i, p := range parts {
		parts[i] = strings.ReplaceAll(strings.ReplaceAll(p, "~1", "/"), "~0", "~")
	}
	return parts
}

// At returns the JSON value that a pointer leads to, a string without its quotes and
// escapes, all else as it is written; nil where it leads nowhere. Of a name that stands twice the last holds, as
// for most readers of JSON.
func At(data []byte, pointer []string) []byte {
	data = encodedAt(data, pointer)
	var s string
	if len(data) > 0 && data[0] == '"' && json.Unmarshal(data, &s) == nil {
		return []byte(s)
	}
	if !json.Valid(data) {
		return nil
	}
	return data
}

// IsCompound reports whether a pointer leads to an object or an array.
func IsCompound(data []byte, pointer []string) bool {
	data = encodedAt(data, pointer)
	return len(data) > 0 && (data[0] == '{' || data[0] == '[')
}

// encodedAt returns the value that a pointer leads to as it is written, or nil.
func encodedAt(data []byte, pointer []string) []byte {
	for _, name := range pointer {
		data = bytes.TrimLeft(data, " \t\r\n")
		if len(data) == 0 {
			return nil
		}
		switch data[0] {
		case '{':
			var object map[string]json.RawMessage
			if json.Unmarshal(data, &object) != nil {
				return nil
			}
			data = object[name]
		case '[':
			var list []json.RawMessage
			i, err := strconv.Atoi(name)
			if err != nil || json.Unmarshal(data, &list) != nil || i < 0 || i >= len(list) {
				return nil
			}
			data = list[i]
		default:
			return nil
		}
	}
	return bytes.TrimSpace(data)
}
