package lossless

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"
)

// Attributes are the attributes of a run. Decoding and encoding them changes no whole number.
type Attributes map[string]any

// UnmarshalJSON decodes each member by Attribute.
func (a *Attributes) UnmarshalJSON(data []byte) error {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(data, &members); err != nil || members == nil {
		return err
	}
	*a = make(Attributes, len(members))
	for name, member := range members {
		value, err := Attribute(member)
		if err != nil {
			return err
		}
		(*a)[name] = value
	}
	return nil
}

// Attribute decodes JSON as encoding/json does. But a whole number is a json.Number if its float64 would be
// encoded with other digits.
func Attribute(data []byte) (any, error) {
	var value any
	err := json.Unmarshal(data, &value)
	if f, ok := value.(float64); ok && math.Abs(f) >= 1<<53 {
		text := strings.TrimSpace(string(data))
		if !strings.ContainsAny(text, "eE") && text != strconv.FormatFloat(f, 'f', -1, 64) {
			return json.Number(text), nil
		}
	}
	return value, err
}
