package runop

import (
	"fmt"

	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

func SignalData(s *Signal) []byte {
	var o jsonwrite.Object
	return o.Text("name", s.Name).JSON("input", s.Input).Done()
}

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

// ParseSignal reads the data of an entry or event of a signal.
func ParseSignal(data []byte) (Signal, error) {
	name := jsonread.Member(data, "name")
	if name.Kind != '"' {
		return Signal{}, fmt.Errorf("%w: signal without a name", rows.ErrCorrupt)
	}
	return Signal{Name: []byte(name.Text()), Input: rows.Clone(jsonread.Member(data, "input").Raw)}, nil
}

// KeptFor returns the start to keep for a run, or nil. A later start has no rights to another workflow's run.
func (o *Start) KeptFor(r *rows.Run) []byte {
	if string(o.Type) != string(r.Type) {
		return nil
	}
	return o.Kept
}
