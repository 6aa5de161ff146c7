package lossless

import (
	"encoding/json"
	"errors"
	"os"
	"reflect"

	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/warnings"
)

// Message is the message of the warnings about values.
const Message = "a part of a value does not arrive"

// Refused marks the error of a call whose value was refused. A retry would repeat the work and the refusal.
type Refused struct{ Err error }

func (r Refused) Error() string { return r.Err.Error() }
func (r Refused) Unwrap() error { return r.Err }

// Admit returns the error of Check if the defaults make it an error, in the strict mode, or if the reader could not
// decode v at all. Otherwise it warns once, on the default logger: the program may not need the lost part. what names
// the value in the warning.
func Admit(version defaults.Version, what string, v any, r Reader) error {
	l := r.walk(reflect.ValueOf(v), r == Untyped)
	switch {
	case l == nil:
		return nil
	case warnings.LossyValue.IsError(version):
		return errors.New(warnings.LossyValue.Label(l.Error()))
	}
	return l.admit(what, v, r)
}

// admit decides about a loss for a program without a declaration.
func (l *loss) admit(what string, v any, r Reader) error {
	if os.Getenv("EDRI_STRICT_VALUES") == "1" || r == SameType && !decodes(v) {
		return l
	}
	return warnings.Process().Once(reflect.TypeOf(v).String(), l.reason).Warn(warnings.LossyValue, Message, "value", what, "loss", l.Error())
}

// decodes reports whether the JSON of v can be decoded into its own type.
func decodes(v any) bool {
	data, err := json.Marshal(v)
	return err == nil && json.Unmarshal(data, reflect.New(reflect.TypeOf(v)).Interface()) == nil
}
