package kv

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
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

// Stored returns the given key if the bucket has its value or its history. With below, it also returns all such keys
// that begin with that key and a slash. A key may be returned more than once.
func Stored(v *core.View, b Bucket, key string, below bool) (keys []string, _ error) {
	for _, kind := range []byte{kindKey, kindHistory} {
		first := append(idKey(kind, b.ID), key...)
		ranges := [][2]string{{"", "\x01"}} // a zero byte ends the key of a history row
		if below {
			ranges = append(ranges, [2]string{"/", "/" + afterText})
		}
		for _, r := range ranges {
			it := v.Scan(machineName, slices.Concat(first, []byte(r[0])), slices.Concat(first, []byte(r[1])), false)
			for it.Next() {
				name, _, _ := bytes.Cut(it.Key()[9:], []byte{0})
				keys = append(keys, string(name))
			}
			it.Close()
			if err := it.Err(); err != nil {
				return nil, err
			}
		}
	}
	return keys, nil
}

// EachPut calls a function with the key and the position of each put that a bucket's stream still has.
func EachPut(v *core.View, bucket string, take func(key string, p event.Position)) error {
	q := log.Query{Stream: StreamPrefix + bucket, Types: []string{typePut}}
	q.From = v.Journal().Begin(q)
	r := v.Journal().Read(q)
	defer r.Close()
	for r.Next() {
		record := r.Record()
		key := string(event.ScanNames(record.Event).Subject)
		if key == "" {
			e, err := event.DecodeEvent(record.Event)
			if err != nil {
				return err
			}
			key = e.Extensions[attrKey].String()
		}
		take(key, record.Position)
	}
	return r.Err()
}
