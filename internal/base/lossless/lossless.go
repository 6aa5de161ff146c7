package lossless

import (
	"fmt"
	"reflect"
	"unicode/utf8"
)

// maxExactInteger is the largest of the consecutive integers that a float64 holds.
const maxExactInteger = 1 << 53

// Reader says what the sender knows about the code that decodes a value.
type Reader int

const (
	// SameType decodes into the sender's type, as for a step. So an interface gets only the types of JSON.
	SameType Reader = iota
	// Untyped is SameType, if that type is itself an interface.
	Untyped
	// OwnType decodes into a type of its choice, as for a signal or a run's result.
	OwnType
	// Public reads an event or a key. A struct may keep unexported fields from it, if it writes other fields.
	Public
)

// ReaderOf returns the reader that decodes into a T.
func ReaderOf[T any]() Reader {
	if reflect.TypeFor[T]().Kind() == reflect.Interface {
		return Untyped
	}
	return SameType
}

// Message is the message of the warnings about values.
const Message = "a part of a value does not arrive"

// Refused marks the error of a call whose value was refused. A retry would repeat the work and the refusal.
type Refused struct{ Err error }

func (r Refused) Error() string { return r.Err.Error() }
func (r Refused) Unwrap() error { return r.Err }

// loss is a part of a value that would not arrive.
type loss struct{ path, reason string }

func (l *loss) Error() string {
	if l.path == "" {
		return l.reason
	}
	return l.path + ": " + l.reason
}

func (l *loss) in(part any) *loss {
	l.path = fmt.Sprintf("/%v%s", part, l.path)
	return l
}

func lossf(format string, args ...any) *loss { return &loss{reason: fmt.Sprintf(format, args...)} }

// Check returns an error with the path of a part of v that would not arrive, and with the remedy.
func Check(v any, r Reader) error {
	if l := r.walk(reflect.ValueOf(v), r == Untyped); l != nil {
		return l
	}
	return nil
}

// walk has untyped set if the reader decodes v into an empty interface.
func (r Reader) walk(v reflect.Value, untyped bool) *loss {
	if !v.IsValid() {
		return nil
	}
	switch v.Kind() {
	case reflect.Pointer:
		return r.walk(v.Elem(), untyped)
	case reflect.Interface:
		asDeclared := r == SameType || r == Untyped
		if asDeclared && !untyped && !v.IsNil() && v.Type().NumMethod() > 0 {
			return lossf("JSON cannot be decoded into the interface %v: declare a concrete type", v.Type())
		}
		return r.walk(v.Elem(), asDeclared)
	}
	if untyped && isRounded(v) {
		return lossf("this %v would not come back from an any: declare its type", v.Type())
	}
	if l := r.checkMethods(v, untyped); l != nil {
		return l
	}
	if isNumeric(v.Kind()) || v.Kind() == reflect.String && utf8.ValidString(v.String()) {
		return nil
	}
	t := typeOf(v.Type())
	if t.marshals || t.pointerMarshals && v.CanAddr() {
		return t.besideEmbedded(v)
	}
	switch v.Kind() {
	case reflect.String:
		return lossf("the string is not UTF-8: use a []byte, or strings.ToValidUTF8")
	case reflect.Struct:
		return r.walkStruct(v, t, untyped)
	case reflect.Map:
		return r.walkMap(v, untyped)
	case reflect.Slice, reflect.Array:
		if !untyped && isNumeric(v.Type().Elem().Kind()) && (v.Kind() == reflect.Slice || v.Type().Elem().PkgPath() == "") {
			return nil
		}
		for i := range v.Len() {
			if l := r.walk(v.Index(i), untyped); l != nil {
				return l.in(i)
			}
		}
	}
	return nil
}

// walkMap returns the loss with the lowest path, so that an error's text does not depend on the map's order.
func (r Reader) walkMap(v reflect.Value, untyped bool) (first *loss) {
	key := reflect.New(v.Type().Key()).Elem()
	for entry := v.MapRange(); entry.Next(); {
		key.SetIterKey(entry)
		l := r.walk(key, false)
		if l == nil {
			l = r.walk(entry.Value(), untyped)
		}
		if l == nil {
			continue
		}
		l = l.in(key)
		if first == nil || l.path < first.path {
			first = l
		}
	}
	return first
}

func (r Reader) walkStruct(v reflect.Value, t *typeInfo, untyped bool) *loss {
	for _, f := range t.fields {
		item, err := v.FieldByIndexErr(f.index)
		var l *loss
		switch {
		case err != nil: // an embedded pointer is nil
		case f.dropped == "":
			l = r.walk(item, untyped && !f.quoted)
		case item.IsZero(), r == Public && t.writesFields:
		case t.pointerMarshals:
			return lossf("only a pointer to %v has a JSON form: use the pointer", v.Type())
		default:
			l = lossf("JSON leaves this field of %v out: %s, or tag it `json:\"-\"`", v.Type(), f.dropped)
		}
		if l != nil {
			return l.in(f.name)
		}
	}
	return nil
}

func isNumeric(k reflect.Kind) bool { return reflect.Bool <= k && k <= reflect.Float64 }

// isRounded reports whether v is an integer that a float64 may not hold.
func isRounded(v reflect.Value) bool {
	if v.CanInt() {
		return v.Int() > maxExactInteger || v.Int() < -maxExactInteger
	}
	return v.CanUint() && v.Uint() > maxExactInteger
}
