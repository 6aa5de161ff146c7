package lossless

import (
	"reflect"

	"github.com/edri-io/edri/internal/base/warnings"
)

// Runs with older rules send a value that loses data, because a refusal could come after a step's side effect.

// Tolerate is Check for such a run. It returns an error only if the reader could not decode v at all. Otherwise it
// warns once, on the default logger. what names the value in the warning.
func Tolerate(what string, v any, r Reader) error {
	l := r.walk(reflect.ValueOf(v), r == Untyped)
	if l == nil {
		return nil
	}
	if r.cannotDecode(v) {
		return l
	}
	warn(what, reflect.TypeOf(v), l)
	return nil
}

// TolerateEncoded warns once about each loss that Refusal would refuse.
func TolerateEncoded(values ...[]byte) {
	for _, data := range values {
		if e := remembered(data); e != nil {
			warn(e.what, e.typ, e.loss)
		}
	}
}

func warn(what string, typ reflect.Type, l *loss) {
	warnings.Process().Once(typ.String(), l.reason).Warn(warnings.LossyValue, Message, "value", what, "loss", l.Error())
}
