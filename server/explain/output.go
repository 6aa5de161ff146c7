package explain

import "encoding/json"

// AppendOutput adds an item of a run's output to the text of its call. Strings are joined, and any other item is a line of
// JSON.
func AppendOutput(text []byte, item json.RawMessage) []byte {
	var s *string
	if json.Unmarshal(item, &s) == nil && s != nil {
		return append(text, *s...)
	}
	if n := len(text); n > 0 && text[n-1] != '\n' {
		text = append(text, '\n')
	}
	return append(append(text, item...), '\n')
}
