package deliveries

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// Forget permanently deletes the oldest dead letters up to a position, if retention has deleted their events.
func (m *Machine) Forget(tx *core.Tx, o routerop.Forget) ([]byte, error) {
	list, err := goneUpTo(tx, o.ID, o.Through)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	for _, p := range list {
		rows.DeleteDead(tx, o.ID, p)
	}
	tx.Note(note.Forgotten{ID: o.ID, Count: len(list), To: list[len(list)-1]})
	return nil, nil
}

func goneUpTo(tx *core.Tx, id uint64, through event.Position) (list []event.Position, err error) {
	it := tx.Scan(rows.EventKey(rows.KindDead, id, 0), rows.EventKey(rows.KindDead, id, min(through, tx.First()-1)+1), false)
	defer it.Close()
	for len(list) < routerop.MaxForget && it.Next() {
		d, err := rows.ParseDead(it.Value())
		if err != nil {
			return nil, err
		}
		// If the dead letter blocks its ordering key, keep it until an operator decides. Otherwise the later events of
		// that key would be delivered without it.
		barrier, err := tx.Get(rows.EventKey(rows.KindBarrier, d.Generation, rows.PositionOf(it.Key())))
		if err != nil {
			return nil, err
		}
		if barrier == nil {
			list = append(list, rows.PositionOf(it.Key()))
		}
	}
	return list, it.Err()
}
