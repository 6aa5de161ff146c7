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
