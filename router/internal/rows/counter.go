package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// AddToCounter adds an amount (by) to the counter that is stored under the key. It fails if the counter would exceed the
// maximum (most).
func AddToCounter(tx *core.Tx, key []byte, what string, by, most int) error {
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	n := 0
	if row != nil {
		r := wire.ReadRow(row)
		n = int(r.Uvarint())
		if err := r.Done(ErrCorrupt, "number of "+what); err != nil {
			return err
		}
	}
	n += by
	if n > most {
		return event.Errorf(event.CodeQuotaExceeded, "there are %d %s, as many as may be", most, what)
	}
	tx.Put(key, binary.AppendUvarint(nil, uint64(n)))
	return nil
}
