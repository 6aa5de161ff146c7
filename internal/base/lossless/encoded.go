package lossless

import (
	"encoding/json"
	"reflect"
	"runtime"
	"sync"
	"weak"

	"github.com/edri-io/edri/event"
)

// Functions such as managers.Emit and SignalOf.Message encode a value before they know which client or worker sends
// it, and so which defaults apply. Programs copy the JSON between exported structs, which have no field for a loss.
// So this file remembers a loss by the address of the JSON, until the JSON is garbage.

var lossy sync.Map // from the address of the first byte to *encodedLoss

type encodedLoss struct {
	first weak.Pointer[byte] // tells the JSON from later data at the same address
	what  string
	loss  *loss
}

// Marshal is json.Marshal with AdmitEncoded.
func Marshal(what string, v any, r Reader) ([]byte, error) {
	data, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return data, AdmitEncoded(data, what, v, r)
}

// AdmitEncoded is Admit for a caller that does not know the defaults. data is the JSON of v. Its sender calls Refusal.
func AdmitEncoded(data []byte, what string, v any, r Reader) error {
	l := r.walk(reflect.ValueOf(v), r == Untyped)
	if l == nil {
		return nil
	}
	if len(data) > 0 {
		entry := &encodedLoss{weak.Make(&data[0]), what, l}
		lossy.Store(addressOf(data), entry)
		runtime.AddCleanup(&data[0], func(address uintptr) { lossy.CompareAndDelete(address, entry) }, addressOf(data))
	}
	return l.admit(what, v, r)
}

// Refusal returns a Refused error if AdmitEncoded has found a loss in any of the values, and the defaults refuse that.
func Refusal(values ...[]byte) error {
	for _, data := range values {
		if len(data) == 0 {
			continue
		}
		found, _ := lossy.Load(addressOf(data))
		if e, ok := found.(*encodedLoss); ok && e.first.Value() == &data[0] {
			return Refused{event.Errorf(event.CodeInvalid, "%s: %v", e.what, e.loss)}
		}
	}
	return nil
}

func addressOf(data []byte) uintptr { return reflect.ValueOf(&data[0]).Pointer() }
