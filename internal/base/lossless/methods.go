package lossless

import (
	"encoding/json"
	"reflect"
	"time"

	"github.com/edri-io/edri/internal/base/warnings"
)

// checkMethods finds a value that changes because encoding/json decodes it by a method, but encodes it without one.
func (r Reader) checkMethods(v reflect.Value, untyped bool) *loss {
	hasNoMethods := v.Kind() != reflect.Struct && v.Type().PkgPath() == ""
	if untyped || hasNoMethods || !v.CanInterface() {
		return nil
	}
	t := typeOf(v.Type())
	switch {
	case r == Public:
	case v.Type() == reflect.TypeFor[time.Time]():
		warnOfZone(v.Interface().(time.Time))
	case t.marshals, t.pointerMarshals && v.CanAddr():
	case t.pointerMarshals:
		back, ok := roundTrip(v)
		if ok && plainJSON(v) != plainJSON(back) {
			return lossf("only a pointer to %v has a JSON form: use the pointer", v.Type())
		}
	case t.decoder >= 0:
		return t.besideDecoder(v)
	}
	return nil
}

// besideDecoder finds a field that is lost because its struct has inherited UnmarshalJSON.
func (info *typeInfo) besideDecoder(v reflect.Value) *loss {
	back, ok := roundTrip(v)
	if !ok || plainJSON(v) == plainJSON(back) {
		return nil
	}
	for _, f := range info.fields {
		sent, err := v.FieldByIndexErr(f.index)
		if err != nil || f.index[0] == info.decoder || f.dropped != "" || sent.IsZero() {
			continue
		}
		if got, err := back.FieldByIndexErr(f.index); err != nil || got.IsZero() {
			embedded := v.Type().Field(info.decoder).Type
			return lossf("%v is read as the %v that it embeds: give that field a name", v.Type(), embedded).in(f.name)
		}
	}
	return nil
}

// roundTrip encodes v, and decodes it into its own type. It reports false if that fails, which a reader would notice.
func roundTrip(v reflect.Value) (back reflect.Value, ok bool) {
	defer func() { _ = recover() }() // the real reader may never call this type's UnmarshalJSON
	target := reflect.New(v.Type())
	err := json.Unmarshal([]byte(plainJSON(v)), target.Interface())
	return target.Elem(), err == nil
}

// plainJSON encodes v without the methods of its pointer. It returns "" if that fails.
func plainJSON(v reflect.Value) string {
	data, _ := json.Marshal(v.Interface())
	return string(data)
}

// warnOfZone warns once about a time in a zone whose offset will change. The strict mode accepts such a time too,
// because the instant arrives, and most programs need no more.
func warnOfZone(t time.Time) {
	if _, end := t.ZoneBounds(); end.IsZero() || t.Location() == time.Local {
		return
	}
	const reason = "a time.Time keeps its offset, but not its time zone: call In before date arithmetic, or send UTC"
	warnings.Process().Once(reason).Warn(warnings.ChangedValue, Message, "zone", t.Location().String(), "loss", reason)
}
