package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	// maxGone is how many dead letters of a subscription stay whose events retention has
	// ended. Of more, the oldest are forgotten.
	maxGone = 100_000
	// maxForget is how many of them one operation deletes.
	maxForget = 1000
	// A checkpoint looks at no further subscription after so many rows, and forgets at most
	// so many of one.
	maxForgetLooked = 10_000
	maxForgetAtOnce = 10_000
)

// forget executes forget: the oldest dead letters up to a position go for good, if
// retention has ended their events.
func (m *Machine) forget(tx *core.Tx, o forgetOp) ([]byte, error) {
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
		// A barrier stays until somebody decides: else its key would go on without the event.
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
