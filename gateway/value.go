package gateway

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"

	"github.com/edri-io/edri/event"
)

// valueOf returns data as templates take it: JSON as maps, lists, texts and numbers, anything else as
// text.
func valueOf(contentType string, data []byte) any {
	if len(data) == 0 {
		return nil
	}
	if event.IsJSONType(contentType) {
		d := json.NewDecoder(bytes.NewReader(data))
		d.UseNumber()
		var v any
		if d.Decode(&v) == nil {
			if _, err := d.Token(); errors.Is(err, io.EOF) {
				return plain(v)
			}
		}
	}
	return string(data)
}

// plain replaces the numbers in a value by some that templates can compare.
func plain(v any) any {
	switch v := v.(type) {
	case json.Number:
		return numberOf(v)
	case []any:
		for i := range v {
			v[i] = plain(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = plain(v[name])
		}
	}
	return v
}
