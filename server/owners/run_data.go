package owners

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine"
)

// deletedRunData returns the positions of the output and the history of an id, unless a run still has that id.
func deletedRunData(v *core.View, id string) (positions []event.Position, _ error) {
	if _, err := engine.RunOf(v, id, 0); event.CodeOf(err) != event.CodeNotFound {
		return nil, err
	}
	for _, q := range []log.Query{
		{Stream: runoutput.StreamPrefix + id, Types: []string{runoutput.TypePart, runoutput.TypeDone}},
		{Stream: event.RunStreamPrefix + id},
	} {
		if err := read(v, q, func(p event.Position) bool { positions = append(positions, p); return true }); err != nil {
			return nil, err
		}
	}
	return positions, nil
}
