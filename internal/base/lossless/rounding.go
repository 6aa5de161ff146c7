package lossless

import (
	"encoding"
	"encoding/json"
	"math"
	"reflect"

	"github.com/edri-io/edri/internal/base/warnings"
)

// maxExactDigits is the length up to which a float64 holds every integer.
const maxExactDigits = 15

// Unmarshal is json.Unmarshal with WarnOfRounding.
func Unmarshal(data []byte, into any) error {
	if err := json.Unmarshal(data, into); err != nil {
		return err
	}
	WarnOfRounding(data, into)
	return nil
}

// WarnOfRounding warns once for each type if an integer beyond 2^53 was decoded into an any. into points to the decoded
// data. The strict mode only warns too, because the value is already stored, and the program may not need the number.
func WarnOfRounding(data []byte, into any) {
	if !hasLongNumber(data) || !hasRounded(reflect.ValueOf(into)) {
		return
	}
	const reason = "an integer beyond 2^53 is rounded in an any: decode it into an int64, a json.Number or a json.RawMessage"
	target := reflect.TypeOf(into).Elem()
	warnings.Process().Once(target.String()).Warn(warnings.ChangedValue, Message, "type", target.String(), "loss", reason)
}

func hasLongNumber(data []byte) bool {
	digits := 0
	for _, c := range data {
		digits++
		if c < '0' || c > '9' {
			digits = 0
		}
		if digits > maxExactDigits {
			return true
		}
	}
	return false
}

// hasOwnDecoder reports whether a type decodes itself. Its values may then be cyclic, so they are not searched.
func hasOwnDecoder(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// hasRounded reports whether an interface in v holds a float64 of at least 2^53.
func hasRounded(v reflect.Value) bool {
	if !v.IsValid() || isNumeric(v.Kind()) || hasOwnDecoder(v.Type()) {
		return false
	}
	switch v.Kind() {
	case reflect.Pointer:
		return hasRounded(v.Elem())
	case reflect.Interface:
		if v.Elem().CanFloat() {
			return math.Abs(v.Elem().Float()) >= maxExactInteger
		}
		return hasRounded(v.Elem())
	case reflect.Struct:
		for _, f := range typeOf(v.Type()).fields {
			if item, err := v.FieldByIndexErr(f.index); err == nil && f.dropped == "" && hasRounded(item) {
				return true
			}
		}
	case reflect.Map, reflect.Slice, reflect.Array:
		if isNumeric(v.Type().Elem().Kind()) {
			return false
		}
		for _, item := range v.Seq2() {
			if hasRounded(item) {
				return true
			}
		}
	}
	return false
}
