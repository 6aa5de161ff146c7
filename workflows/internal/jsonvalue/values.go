package jsonvalue

import (
	"encoding/json"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
)

// Decode unmarshals JSON. Empty data leaves the target unchanged.
func Decode(data json.RawMessage, into any) error {
	if len(data) == 0 {
		return nil
	}
	if raw, ok := into.(*json.RawMessage); ok {
		*raw = data
		return nil
	}
	return lossless.Unmarshal(data, into)
}

// Undecodable returns the error for JSON that does not fit the code's type. The message names JSON types, because
// the sender does not know the Go types.
func Undecodable(what string, err error) *run.Error {
	return run.Invalid("%s", Explain(what, err))
}
