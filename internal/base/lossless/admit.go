package lossless

import (
	"encoding/json"
	"os"
	"reflect"

	"github.com/edri-io/edri/internal/base/warnings"
)

// Message is the message of the warnings about values.
const Message = "a part of a value does not arrive"

// Refused marks the error of a call whose value was refused. A retry would repeat the work and the refusal.
type Refused struct{ Err error }

func (r Refused) Error() string { return r.Err.Error() }
func (r Refused) Unwrap() error { return r.Err }

// Marshal is json.Marshal with Admit.
func Marshal(what string, v any, r Reader) ([]byte, error) {
	data, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return data, Admit(what, v, r)
}

// Admit returns the error of Check in the strict mode, or if the reader could not decode v at all. Otherwise it
// warns once, on the default logger: the program may not need the lost part. what names the value in the warning.
func Admit(what string, v any, r Reader) error {
	l := r.walk(reflect.ValueOf(v), r == Untyped)
	if l == nil {
		return nil
	}
	if os.Getenv("EDRI_STRICT_VALUES") == "1" || r == SameType && !decodes(v) {
		return l
	}
	warnings.Process().Once(reflect.TypeOf(v).String(), l.reason).Warn(warnings.LossyValue, Message, "value", what, "loss", l.Error())
	return nil
}

// decodes reports whether the JSON of v can be decoded into its own type.
func decodes(v any) bool {
	data, err := json.Marshal(v)
	return err == nil && json.Unmarshal(data, reflect.New(reflect.TypeOf(v)).Interface()) == nil
}
