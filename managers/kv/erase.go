package kv

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// leftovers implements core.StateMachine.Leftovers: the rows of deleted buckets, until timers have
// swept them.
func leftovers(v *core.View, _ event.Position) ([]core.Leftover, error) {
	for _, kind := range []byte{kindKey, kindHistory} {
		for from := []byte{kind}; ; {
			id, ok, err := nextID(v, from, kind)
			if err != nil {
				return nil, err
			}
			if !ok {
				break
			}
			if content, err := v.Get(machineName, idKey(kindContent, id)); content == nil || err != nil {
				return []core.Leftover{{}}, err
			}
			from = idEnd(kind, id)
		}
	}
	return nil, nil
}

// nextID returns the bucket of the first row of a kind at or after a key, false if there is none.
func nextID(v *core.View, from []byte, kind byte) (uint64, bool, error) {
	it := v.Scan(machineName, from, []byte{kind + 1}, false)
	defer it.Close()
	if !it.Next() {
		return 0, false, it.Err()
	}
	return binary.BigEndian.Uint64(it.Key()[1:]), true, nil
}

// quotes implements core.StateMachine.Quotes: a transaction's result has the entries that it got.
func quotes(result []byte) bool {
	done := wire.Walk(result)
	if !done.Next() || done.Number != resultKeyTransactionDone {
		return false
	}
	for part := wire.Walk(done.Bytes); part.Next(); {
		if one := wire.Walk(part.Bytes); part.Number == 2 && one.Next() && one.Number == 2 {
			return true
		}
	}
	return false
}
