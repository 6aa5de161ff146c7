package deliveries

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/rows"
)

const (
	// announceTries is how many event ids the router tries when it appends a report, such as about a dead letter. A
	// client may already have used an id. Such a conflict must neither stop the node nor cause a long search.
	announceTries = 3
	// The router stores a row for each report that it appends to a dead-letter stream. The row is obsolete once
	// retention has deleted the report. Each new report deletes up to maxForgotten obsolete rows.
	maxForgotten = 4
)

// announce appends an event to the subscription's dead-letter stream. Each call appends a new event, even if the
// content is the same. It also stores the event's position in a row. The state machine cannot read the journal, so it
// needs that row to recognize the event later.
func announce(tx *core.Tx, config *event.Subscription, typ string, data []byte) error {
	e := event.Event{
		Source: rows.DeadSource, Type: typ, Subject: config.Name,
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
			tx.Put(announcedKey(position), []byte{rows.Version})
			return forgetAnnounced(tx)
		}
	}
	return nil
}

// isAnnounced reports whether the router itself appended the event at p to a dead-letter stream.
func isAnnounced(tx *core.Tx, p event.Position) (bool, error) {
	row, err := tx.Get(announcedKey(p))
	return row != nil, err
}

// forgetAnnounced deletes a few of the rows that mark events as the router's own reports. It deletes a row only if
// retention has deleted its event.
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

func announcedKey(p event.Position) []byte { return rows.NumberKey(rows.KindAnnounced, uint64(p)) }
