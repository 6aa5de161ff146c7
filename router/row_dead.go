package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// deadWithRecipe is the version of the dead-letter rows that also store the inputs of the event's effect id.
const deadWithRecipe = 2

// dead is the row of a dead letter. The stored layout is:
//
//	version | recipe, from version 2 on | uvarint generation | uvarint stamp | failures
type dead struct {
	generation uint64 // the subscription's generation (it changes at each seek) when the event failed
	stamp      int64  // when the event became a dead letter, in nanoseconds since 1970
	failures   failures
	recipe     recipe // the inputs of the effect id; zero for dead letters from before feature.DeliveryIDs
}

func (d *dead) append(dst []byte) []byte {
	if d.recipe.form == formOpen {
		dst = append(dst, rowVersion)
	} else {
		dst = d.recipe.append(append(dst, deadWithRecipe))
	}
	dst = binary.AppendUvarint(dst, d.generation)
	dst = binary.AppendUvarint(dst, uint64(d.stamp))
	return d.failures.append(dst)
}

// parseDead decodes a row. The failures in the result share memory with the row.
func parseDead(row []byte) (dead, error) {
	r := wire.ReadRow(row)
	var kept recipe
	switch r.Byte() {
	case rowVersion:
	case deadWithRecipe:
		kept = readRecipe(&r)
	default:
		r.Fail()
	}
	d := dead{generation: r.Uvarint(), stamp: int64(r.Uvarint()), failures: readFailures(&r), recipe: kept}
	return d, r.Done(errRow, "dead letter")
}

// putDead stores a dead letter, and protects its event from retention.
func putDead(tx *core.Tx, id uint64, position event.Position, d *dead) error {
	tx.Put(eventKey(kindDead, id, position), d.append(nil))
	_, err := pin(tx, position, deadPin(id))
	return err
}

// deleteDead removes a dead letter, and stops protecting its event from retention.
func deleteDead(tx *core.Tx, id uint64, position event.Position) {
	tx.Delete(eventKey(kindDead, id, position))
	tx.Unpin(position, deadPin(id))
}
