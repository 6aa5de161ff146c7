package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
)

// A garbage row marks other rows for deletion in the background. Its key holds a number, and these flags say which rows
// under that number are obsolete.
//
// With GarbagePending, they are the delivery states of that generation (a subscription's progress between two seeks).
// With GarbageDead, they are the dead letters of the subscription with that id. Both flags can be set, because a
// subscription's id equals its first generation.
const (
	GarbagePending = 1 << iota
	GarbageDead
)

// Discard marks a subscription's event rows or dead letters as obsolete, so that the leader deletes them in batches.
func Discard(tx *core.Tx, number uint64, what byte) error {
	key := NumberKey(KindGarbage, number)
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	if len(row) == 1 {
		what |= row[0]
	}
	tx.Put(key, []byte{what})
	return nil
}

// FirstGarbage returns the first generation or id that has obsolete rows, or false if there is none.
func FirstGarbage(v *core.View) (number uint64, ok bool, err error) {
	it := v.Scan(Table, []byte{KindGarbage}, []byte{KindGarbage + 1}, false)
	defer it.Close()
	if !it.Next() {
		return 0, false, it.Err()
	}
	return binary.BigEndian.Uint64(it.Key()[1:]), true, nil
}
