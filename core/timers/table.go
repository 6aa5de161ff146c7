package timers

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// name is that of the state machine and its table.
const name = "timers"

const keyBytes = 16

// Timer names a timer that was set.
type Timer struct {
	Due    int64 // nanoseconds since 1970
	Number uint64
}

// Owner is a state machine that sets timers.
type Owner interface {
	// Name is that of the state machine. It is written into each of its timers.
	Name() string
	// Fire is called in apply, with the owner's own table, for each timer of it that
	// is due: the timer is gone already. It is as pure as apply itself, and every
	// error stops the node.
	Fire(tx *core.Tx, t Timer, payload []byte) error
}

// batchOwner is an Owner that decides something only when it knows all timers that are due together.
type batchOwner interface {
	// Fired is called as Fire is, after the timers of each entry, even if none was the owner's.
	Fired(tx *core.Tx) error
	Owner
}

// clockOwner is an Owner that also has due times outside the table, for which its own loop acts.
type clockOwner interface {
	// IsBehind reports whether that loop has yet to act for a time before the given one.
	IsBehind(v *core.View, before int64) (bool, error)
}

// Set sets a timer of an owner in the transaction of one of its operations. A time
// that has passed is due at once. A due time below 0 panics: 1970 is the least.
func (t *Table) Set(tx *core.Tx, owner Owner, due int64, payload []byte) Timer {
	if due < 0 {
		panic(fmt.Sprintf("timers: due %d", due))
	}
	timer := Timer{Due: due, Number: tx.Incarnation()}
	value := binary.AppendUvarint(make([]byte, 0, 64), uint64(len(owner.Name())))
	value = append(value, owner.Name()...)
	own := tx.In(name)
	own.Put(timer.key(), append(value, payload...))
	own.Note(due)
	return timer
}

// Cancel removes a timer. One that has fired, or was cancelled, is gone already,
// which is fine.
func (t *Table) Cancel(tx *core.Tx, timer Timer) { tx.In(name).Delete(timer.key()) }

func (t Timer) key() []byte {
	key := binary.BigEndian.AppendUint64(make([]byte, 0, keyBytes), uint64(t.Due))
	return binary.BigEndian.AppendUint64(key, t.Number)
}

var errRow = fmt.Errorf("%w: row of a timer", store.ErrCorrupt)

// decodeRow takes a row apart. The payload aliases it.
func decodeRow(key, value []byte) (t Timer, owner string, payload []byte, err error) {
	size, n := binary.Uvarint(value)
	if len(key) != keyBytes || n <= 0 || size > uint64(len(value)-n) {
		return Timer{}, "", nil, fmt.Errorf("%w: key %x, value of %d bytes", errRow, key, len(value))
	}
	t = Timer{Due: int64(binary.BigEndian.Uint64(key)), Number: binary.BigEndian.Uint64(key[8:])}
	return t, string(value[n : n+int(size)]), value[n+int(size):], nil
}
