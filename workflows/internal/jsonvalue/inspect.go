package jsonvalue

import (
	"encoding/json"
	"unicode/utf8"
)

// Valid reports whether data is JSON in valid UTF-8.
func Valid(data []byte) bool { return json.Valid(data) && utf8.Valid(data) }

// Members returns the named fields of a run's memo. It returns nil if the memo is not a JSON object.
func Members(memo []byte, names []string) map[string]json.RawMessage {
	if len(names) == 0 {
		return nil
	}
	var all map[string]json.RawMessage
	if json.Unmarshal(memo, &all) != nil {
		return nil
	}
	members := map[string]json.RawMessage{}
	for _, name := range names {
		if value, ok := all[name]; ok {
			members[name] = value
		}
	}
	return members
}
