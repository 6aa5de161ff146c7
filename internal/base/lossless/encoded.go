package lossless

import (
	"encoding/json"
	"reflect"
	"runtime"
	"sync"
	"weak"

	"github.com/edri-io/edri/event"
)

// Functions such as managers.Emit and SignalOf.Message encode a value before they know who sends it, and a run with
// older rules tolerates a loss. Programs copy the JSON between exported structs, which have no field for a loss.
// So this file remembers a loss by the address of the JSON, until the JSON is garbage.

var lossy sync.Map // from the address of the first byte to *encodedLoss

type encodedLoss struct {
	first weak.Pointer[byte] // tells the JSON from later data at the same address
	what  string
	typ   reflect.Type
	loss  *loss
}

// Marshal is json.Marshal with Remember.
func Marshal(what string, v any, r Reader) ([]byte, error) {
	data, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return data, Remember(data, what, v, r)
}

// Remember notes a loss in data, which is the JSON of v, for the sender's call of Refusal. what names the value.
// Remember itself returns the loss only if the reader could not decode v at all.
func Remember(data []byte, what string, v any, r Reader) error {
	l := r.walk(reflect.ValueOf(v), r == Untyped)
	if l == nil {
		return nil
	}
	if len(data) > 0 {
		entry := &encodedLoss{weak.Make(&data[0]), what, reflect.TypeOf(v), l}
		lossy.Store(addressOf(data), entry)
		runtime.AddCleanup(&data[0], func(address uintptr) { lossy.CompareAndDelete(address, entry) }, addressOf(data))
	}
	if r.cannotDecode(v) {
		return l
	}
	return nil
}

// Refusal returns a Refused error if Remember has found a loss in any of the values.
func Refusal(values ...[]byte) error {
	for _, data := range values {
		if e := remembered(data); e != nil {
			return Refused{event.Errorf(event.CodeInvalid, "%s: %v", e.what, e.loss)}
		}
	}
	return nil
}

// remembered returns the loss that Remember has found in data, or nil.
func remembered(data []byte) *encodedLoss {
	if len(data) == 0 {
		return nil
	}
	found, _ := lossy.Load(addressOf(data))
	if e, ok := found.(*encodedLoss); ok && e.first.Value() == &data[0] {
		return e
	}
	return nil
}

// cannotDecode reports whether the reader decodes into the type of v, and would fail.
func (r Reader) cannotDecode(v any) bool {
	if r != SameType {
		return false
	}
	data, err := json.Marshal(v)
	return err != nil || json.Unmarshal(data, reflect.New(reflect.TypeOf(v)).Interface()) != nil
}

func addressOf(data []byte) uintptr { return reflect.ValueOf(&data[0]).Pointer() }
