package deliveries

import (
	"fmt"
	"math"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// dismissedType is the type of the event that says which dead letters were dismissed, and why.
const dismissedType = "edri.deadletter.dismissed"

// Dismiss deletes dead letters permanently, and appends an event with the reason. Events that were held back behind
// them can then be delivered.
func (m *Machine) Dismiss(tx *core.Tx, o routerop.Dismiss) ([]byte, error) {
	s, err := rows.MustSubscription(tx, o.Name)
	if err != nil {
		return nil, err
	}
	config, err := subconfig.Applied(o.Name, s.Config)
	if err != nil {
		return nil, err
	}
	positions, err := redrivable(tx, s.ID, math.MaxUint64-1, o.Positions)
	if err != nil || len(positions) == 0 {
		return dismissed(0), err
	}
	for _, p := range positions {
		rows.DeleteDead(tx, s.ID, p)
		key, err := rows.TakeBarrier(tx, s.Generation, p)
		if err != nil {
			return nil, err
		}
		if key != 0 {
			tx.Note(note.Dismissed{Generation: s.Generation, Position: p})
		}
	}
	if err := announce(tx, &config, dismissedType, dismissedData(config.Name, positions, o.Reason)); err != nil {
		return nil, fmt.Errorf("append what was dismissed: %w", err)
	}
	return dismissed(len(positions)), nil
}

// dismissedData returns the JSON data of the report that an operator has dismissed or skipped events. The JSON is
// written by hand, so that all nodes produce the same bytes.
func dismissedData(name string, positions []event.Position, reason []byte) []byte {
	b := event.AppendQuoted([]byte(`{"subscription":`), name)
	b = append(b, `,"positions":[`...)
	for i, p := range positions {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(strconv.AppendUint(append(b, '"'), uint64(p), 10), '"')
	}
	return append(event.AppendQuoted(append(b, `],"reason":`...), string(reason)), '}')
}

func dismissed(count int) []byte {
	return wire.AppendMessage(nil, 9, wire.AppendUint(nil, 1, uint64(count)))
}
