package runop

import (
	"fmt"

	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// SignalData encodes a signal as the JSON that a run's pending inputs and history events contain.
func SignalData(s *Signal) []byte {
	var o jsonwrite.Object
	return o.Text("name", s.Name).JSON("input", s.Input).Done()
}

// SignalList encodes signals as a JSON array.
func SignalList(list []Signal) []byte {
	b := []byte{'['}
	for i := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, SignalData(&list[i])...)
	}
	return append(b, ']')
}

// ParseSignal decodes a signal from the JSON that SignalData produces.
func ParseSignal(data []byte) (Signal, error) {
	name := jsonread.Member(data, "name")
	if name.Kind != '"' {
		return Signal{}, fmt.Errorf("%w: signal without a name", rows.ErrCorrupt)
	}
	return Signal{Name: []byte(name.Text()), Input: rows.Clone(jsonread.Member(data, "input").Raw)}, nil
}

// KeptFor returns the encoded start operation to store with r, or nil if none is stored. The stored operation is
// repeated if r never reads the signal that came with it.
//
// The result is always nil if r belongs to another workflow, because the repeated start would have no permissions on r.
func (o *Start) KeptFor(r *rows.Run) []byte {
	if string(o.Type) != string(r.Type) {
		return nil
	}
	return o.Kept
}
