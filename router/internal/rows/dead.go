package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// deadWithRecipe is the version of the dead-letter rows that also store the inputs of the event's effect id.
const deadWithRecipe = 2

// Dead is the row of a dead letter. The stored layout is:
//
//	version | recipe, from version 2 on | uvarint generation | uvarint stamp | failures
type Dead struct {
	Generation uint64 // the subscription's generation (it changes at each seek) when the event failed
	Stamp      int64  // when the event became a dead letter, in nanoseconds since 1970
	Failures   Failures
	Recipe     Recipe // the inputs of the effect id; zero for dead letters from before feature.DeliveryIDs
}

// Append appends the stored form to dst.
func (d *Dead) Append(dst []byte) []byte {
	if d.Recipe.Form == FormOpen {
		dst = append(dst, Version)
	} else {
		dst = d.Recipe.Append(append(dst, deadWithRecipe))
	}
	dst = binary.AppendUvarint(dst, d.Generation)
	dst = binary.AppendUvarint(dst, uint64(d.Stamp))
	return d.Failures.Append(dst)
}

// ParseDead decodes a row. The failures in the result share memory with the row.
func ParseDead(row []byte) (Dead, error) {
	r := wire.ReadRow(row)
	var kept Recipe
	switch r.Byte() {
	case Version:
	case deadWithRecipe:
		kept = readRecipe(&r)
	default:
		r.Fail()
	}
	d := Dead{Generation: r.Uvarint(), Stamp: int64(r.Uvarint()), Failures: readFailures(&r), Recipe: kept}
	return d, r.Done(ErrCorrupt, "dead letter")
}

// PutDead stores a dead letter, and protects its event from retention.
func PutDead(tx *core.Tx, id uint64, position event.Position, d *Dead) error {
	tx.Put(EventKey(KindDead, id, position), d.Append(nil))
	_, err := Pin(tx, position, DeadPin(id))
	return err
}

// DeleteDead removes a dead letter, and stops protecting its event from retention.
func DeleteDead(tx *core.Tx, id uint64, position event.Position) {
	tx.Delete(EventKey(KindDead, id, position))
	tx.Unpin(position, DeadPin(id))
}

// LastDead returns the position of a subscription's newest dead letter, or 0 if it has none after the given position.
func LastDead(tx *core.Tx, id uint64, beyond event.Position) (event.Position, error) {
	it := tx.Scan(EventKey(KindDead, id, beyond+1), EventsEnd(KindDead, id), true)
	defer it.Close()
	if it.Next() {
		return PositionOf(it.Key()), nil
	}
	return 0, it.Err()
}

// These are the types and the source of the events that announce dead letters and lost events.
const (
	DeadType   = "edri.deadletter"
	LostType   = "edri.subscription.lost"
	DeadSource = "/edri/router"
)
