package run

import "encoding/json"

// Encode returns v as JSON, or an error if the JSON exceeds MaxPayload. The first argument describes v in error
// messages.
func Encode(what string, v any) (json.RawMessage, error) {
	return EncodeWithin(what, v, MaxPayload)
}

func EncodeWithin(what string, v any, limit int) (json.RawMessage, error) {
	if _, none := v.(struct{}); none {
		return nil, nil
	}
	data, err := json.Marshal(v)
	if err != nil {
		return nil, Invalid("%s: %v", what, err)
	}
	if len(data) > limit {
		return nil, TooLarge(what, len(data), limit)
	}
	return data, nil
}

func MustMarshal(v any) json.RawMessage {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err) // v is one of our own types, and its raw JSON was validated
	}
	return data
}
