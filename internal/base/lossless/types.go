package lossless

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// typeInfo says how encoding/json writes a type.
type typeInfo struct {
	marshals, pointerMarshals bool
	// embedded is the index of an embedded field with a marshaler, which the struct may have inherited; -1: none.
	embedded     int
	fields       []field
	writesFields bool
	// decoder is the index of an embedded field with UnmarshalJSON, which the struct may have inherited; -1: none.
	decoder int
}

// field is a field of a struct, or of a struct that it embeds.
type field struct {
	name   string
	index  []int
	tagged bool
	quoted bool // a number is written as a string
	// dropped is the remedy for a field that is not written.
	dropped string
}

var types sync.Map // reflect.Type to *typeInfo

func typeOf(t reflect.Type) *typeInfo {
	if known, ok := types.Load(t); ok {
		return known.(*typeInfo)
	}
	info := &typeInfo{marshals: marshals(t), pointerMarshals: marshals(reflect.PointerTo(t)), embedded: -1, decoder: -1}
	if t.Kind() == reflect.Struct {
		info.addFields(t, nil, nil)
		info.dropNamesakes()
	}
	types.Store(t, info)
	return info
}

func marshals(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

func (info *typeInfo) addFields(t reflect.Type, index []int, outer []reflect.Type) {
	if slices.Contains(outer, t) {
		return
	}
	_, isProto := reflect.PointerTo(t).MethodByName("ProtoReflect") // its unexported fields are caches
	for i := range t.NumField() {
		f := t.Field(i)
		at := append(slices.Clone(index), i)
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		inner := f.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}
		embeds := f.Anonymous && inner.Kind() == reflect.Struct
		if f.Anonymous && f.IsExported() && index == nil && marshals(f.Type) {
			info.embedded = i
		}
		if f.Anonymous && index == nil && reflect.PointerTo(f.Type).Implements(reflect.TypeFor[json.Unmarshaler]()) {
			info.decoder = i
		}
		switch {
		case f.Tag.Get("json") == "-", inner.PkgPath() == "sync" && inner.Name() != "Map":
		case embeds && name == "":
			info.addFields(inner, at, append(outer, t))
		case embeds || f.IsExported():
			quoted := strings.Contains(options, "string")
			info.fields = append(info.fields, field{name: cmp.Or(name, f.Name), index: at, tagged: name != "", quoted: quoted})
			info.writesFields = true
		case !isProto:
			info.fields = append(info.fields, field{name: f.Name, index: at, dropped: "export it"})
		}
	}
}

// dropNamesakes marks the fields that encoding/json hides. Of those with one name it writes the least nested,
// then the tagged one, and otherwise none.
func (info *typeInfo) dropNamesakes() {
	all := slices.Clone(info.fields)
	for i, f := range all {
		for j, other := range all {
			hides := len(other.index) < len(f.index) || len(other.index) == len(f.index) && (other.tagged || !f.tagged)
			if i != j && f.name == other.name && f.dropped == "" && other.dropped == "" && hides {
				info.fields[i].dropped = "give it a name of its own"
			}
		}
	}
}

// besideEmbedded finds a field that is lost because its struct has inherited a marshaler, as from a time.Time.
func (info *typeInfo) besideEmbedded(v reflect.Value) *loss {
	if info.embedded < 0 || !v.CanInterface() {
		return nil
	}
	for _, f := range info.fields {
		item, err := v.FieldByIndexErr(f.index)
		if err != nil || f.index[0] == info.embedded || item.IsZero() {
			continue
		}
		if writesAlike(v, v.Field(info.embedded)) {
			embedded := v.Type().Field(info.embedded).Type
			return lossf("%v is written as the %v that it embeds: give that field a name", v.Type(), embedded).in(f.name)
		}
	}
	return nil
}

func writesAlike(whole, part reflect.Value) bool {
	if whole.CanAddr() {
		whole = whole.Addr()
	}
	a, _ := json.Marshal(whole.Interface()) // it has succeeded before
	b, err := json.Marshal(part.Interface())
	return err == nil && bytes.Equal(a, b)
}
