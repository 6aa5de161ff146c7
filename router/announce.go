package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	// announceTries is how many ids the machine tries for an event that it appends. A client may already have used an
	// id. Such a conflict must not stop the node, or keep it trying for long.
	announceTries = 3
	// maxForgotten is how many obsolete rows each call of announce deletes. Such a row marks an event that announce
	// appended earlier. It is obsolete once retention has deleted that event.
	maxForgotten = 4
)

// announce appends an event to the subscription's dead-letter stream. Each call appends a new event, even if the
// content is the same. It also stores the event's position in a row. The state machine cannot read the journal, so it
// needs that row to recognize the event later.
func announce(tx *core.Tx, config *event.Subscription, typ string, data []byte) error {
	e := event.Event{
		Source: deadSource, Type: typ, Subject: config.Name,
		DataContentType: "application/json", Data: data,
	}
	for range announceTries {
		e.ID = tx.EventID()
		position, revision, err := tx.Append(config.DeadLetterStream, event.ExpectAny, event.AppendEvent(nil, &e))
		switch {
		case event.CodeOf(err) == event.CodeIDConflict || err == nil && revision == 0:
		case err != nil:
			return err
		default:
			tx.Put(announcedKey(position), []byte{rowVersion})
			return forgetAnnounced(tx)
		}
	}
	return nil
}

// isAnnounced reports whether announce appended the event at a position.
func isAnnounced(tx *core.Tx, p event.Position) (bool, error) {
	row, err := tx.Get(announcedKey(p))
	return row != nil, err
}

// forgetAnnounced deletes a few announcement rows whose events retention has deleted.
func forgetAnnounced(tx *core.Tx) error {
	gone, err := endedAnnounced(tx)
	for _, p := range gone {
		tx.Delete(announcedKey(p))
	}
	return err
}

func endedAnnounced(tx *core.Tx) (gone []event.Position, err error) {
	it := tx.Scan(announcedKey(0), announcedKey(tx.First()), false)
	defer it.Close()
	for len(gone) < maxForgotten && it.Next() {
		gone = append(gone, event.Position(binary.BigEndian.Uint64(it.Key()[1:])))
	}
	return gone, it.Err()
}

func announcedKey(p event.Position) []byte { return numberKey(kindAnnounced, uint64(p)) }
