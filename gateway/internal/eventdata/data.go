package eventdata

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema/check"
)

// maxChecks limits the schema checks of one request. Each check reports up to ten fields.
const maxChecks = 20

// draft is the data of an event while the gateway looks for readings that fit the schema.
type draft struct {
	// fields have their present reading first. Earlier readings have failed.
	fields map[string]readings
	// reasons has the failures of each field's first reading, which tell the user most.
	reasons map[string][]check.Failure
}

// DataOf builds an event's data from the fields. If the schema refuses a field, its next reading is tried.
// own are the fields that the client cannot set; they are dropped if the type lacks them. An error of type
// invalid lists wrong and all other fields that do not fit.
//
// Afterwards f has the numbers and boxes as the data has them, so that 07 names the same stream as 7.
func (f Fields) DataOf(t *Type, own []string, wrong Invalid, isForm bool) (json.RawMessage, error) {
	d := draft{fields: make(map[string]readings, len(f))}
	for _, name := range f.Names() {
		if len(wrong) >= MaxWrong {
			return nil, wrong
		}
		if !t.Takes(name) {
			if !f[name].Stray && !slices.Contains(own, name) {
				wrong = append(wrong, WrongField{PointerTo(name), "is unknown"})
			}
		} else if all := t.ShapeOf(name).read(f[name]); len(all) > 0 {
			d.fields[name] = all
		} else {
			wrong = append(wrong, WrongField{PointerTo(name), "is given twice"})
		}
	}
	for checks := 1; ; checks++ {
		data, failures, err := d.check(t)
		if err != nil {
			return nil, err
		}
		for _, failure := range failures {
			if name := FieldAt(failure.Pointer); isForm && t.Declares(name) && !f.Has(name) && !slices.Contains(own, name) && d.fields[name] == nil {
				d.fields[name] = t.ShapeOf(name).readUnsent()
			}
		}
		if len(failures) == 0 || checks == maxChecks || !d.advance(f, failures) {
			d.respell(f)
			wrong = append(wrong, d.overrides(t, f, own)...)
			return data, d.explain(wrong, failures).Err()
		}
	}
}

// overrides lists the client's undeclared fields that would replace one of the route's own fields in a Go handler.
// encoding/json ignores the case of names, and takes the last field. The data's fields are sorted by name.
func (d *draft) overrides(t *Type, f Fields, own []string) (wrong Invalid) {
	for _, protected := range own {
		value := d.value(protected)
		// A null does not overwrite an earlier field, and objects are merged with it.
		overwrites := len(value) > 0 && strings.IndexByte("n{[", value[0]) < 0
		for _, name := range f.Names() {
			if !strings.EqualFold(name, protected) || slices.Contains(own, name) || t.Declares(name) {
				continue
			}
			sent := d.value(name)
			if sent == nil || slices.Equal(sent, value) || overwrites && name < protected {
				continue
			}
			wrong = append(wrong, WrongField{PointerTo(name), "differs only in case from " + protected + ", which the route sets"})
			break
		}
	}
	return wrong
}

// value returns the present reading of a field, or nil if the data omits the field.
func (d *draft) value(name string) json.RawMessage {
	if all := d.fields[name]; len(all) > 0 {
		return all[0]
	}
	return nil
}

// check returns the data with the present readings, and where it does not fit.
func (d *draft) check(t *Type) (json.RawMessage, []check.Failure, error) {
	values := make(map[string]json.RawMessage, len(d.fields))
	for name, all := range d.fields {
		if all[0] != nil {
			values[name] = all[0]
		}
	}
	data, err := json.Marshal(values)
	if err != nil {
		return nil, nil, event.Errorf(event.CodeInvalid, "encode fields: %v", err)
	}
	err = t.CheckData(data)
	if failed, ok := errors.AsType[*check.Error](err); ok {
		return data, failed.Failures, nil
	}
	return data, nil, err
}

// advance takes the next reading of each field that has failed, and reports whether there was one. If
// the failures name no such field but the whole data, it tries the stray fields, and then all.
func (d *draft) advance(f Fields, failures []check.Failure) bool {
	failed := map[string][]check.Failure{}
	for _, failure := range failures {
		name := FieldAt(failure.Pointer)
		failed[name] = append(failed[name], failure)
	}
	if d.reasons == nil {
		d.reasons = map[string][]check.Failure{}
	}
	next := func(chosen func(name string) bool) (found bool) {
		for name, all := range d.fields {
			if len(all) > 1 && chosen(name) {
				d.fields[name], found = all[1:], true
				if d.reasons[name] == nil {
					d.reasons[name] = failed[name]
				}
			}
		}
		return found
	}
	return next(func(name string) bool { return failed[name] != nil }) ||
		failed[""] != nil && (next(func(name string) bool { return f[name].Stray }) || next(func(string) bool { return true }))
}

// explain adds the failures to wrong, except for places that wrong has already.
func (d *draft) explain(wrong Invalid, failures []check.Failure) Invalid {
	known := slices.Clone(wrong)
	for _, last := range failures {
		told := d.reasons[FieldAt(last.Pointer)]
		if told == nil {
			told = []check.Failure{last}
		}
		for _, f := range told {
			field := WrongField{f.Pointer, f.Reason}
			if !slices.Contains(wrong, field) && !slices.ContainsFunc(known, func(k WrongField) bool { return k.Pointer == f.Pointer }) {
				wrong = append(wrong, field)
			}
		}
	}
	return wrong
}

// respell gives the fields the texts of their numbers, and a ticked box a single text.
func (d *draft) respell(f Fields) {
	for name, all := range d.fields {
		value, given := all[0], f[name]
		if value == nil || given.Texts == nil {
			continue
		}
		isNumber := strings.IndexByte("-0123456789", value[0]) >= 0
		if isNumber && given.Texts[0] != string(value) || len(given.Texts) > 1 && slices.Equal(value, jsonTrue) {
			given.Texts = []string{string(value)}
			f[name] = given
		}
	}
}
