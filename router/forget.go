package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// maxForget is how many dead letters one forget operation deletes.
const maxForget = 1000

const (
	// maxGone is how many dead letters a subscription keeps after retention has deleted their events. If there are
	// more, the oldest are deleted.
	maxGone = 100_000
	// These constants limit the leader's periodic search for dead letters to delete. The search examines no further
	// subscription after it has read maxForgetLooked rows. It deletes at most maxForgetAtOnce dead letters of one
	// subscription.
	maxForgetLooked = 10_000
	maxForgetAtOnce = 10_000
)

// forget permanently deletes the oldest dead letters up to a position, if retention has deleted their events.
func (m *deliveryMachine) forget(tx *core.Tx, o forgetOp) ([]byte, error) {
	list, err := goneUpTo(tx, o.id, o.through)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	for _, p := range list {
		deleteDead(tx, o.id, p)
	}
	tx.Note(noteForgotten{o.id, len(list), list[len(list)-1]})
	return nil, nil
}

func goneUpTo(tx *core.Tx, id uint64, through event.Position) (list []event.Position, err error) {
	it := tx.Scan(eventKey(kindDead, id, 0), eventKey(kindDead, id, min(through, tx.First()-1)+1), false)
	defer it.Close()
	for len(list) < maxForget && it.Next() {
		d, err := parseDead(it.Value())
		if err != nil {
			return nil, err
		}
		// If the dead letter blocks its ordering key, keep it until an operator decides. Otherwise the later events of
		// that key would be delivered without it.
		barrier, err := tx.Get(eventKey(kindBarrier, d.generation, positionOf(it.Key())))
		if err != nil {
			return nil, err
		}
		if barrier == nil {
			list = append(list, positionOf(it.Key()))
		}
	}
	return list, it.Err()
}
