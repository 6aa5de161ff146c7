package queues

import (
	"crypto/sha256"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rights"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// A queue key often names a person, so an erasure must remove it. But after the key's work has ended, its row and a
// timer stay until its rate limit allows the next start. Deleting them would let the key exceed its rate.
//
// So an erasure replaces the key's name with a hash. New work for the key finds the rate limit's state under that hash.
// The operation erase_queue_keys names only the timers, so the keys do not enter Raft's log again.

const (
	maxErasedKeys = 250 // the limit for one operation
	timerBytes    = 16
)

// hashedKey returns the hash that replaces the name of a queue key in an erasure. The hash begins with a zero byte,
// which no real key contains.
func hashedKey(q *queuerows.Queue, name []byte) []byte {
	sum := sha256.Sum256(q.KeyRow(name))
	return append([]byte{0}, sum[:16]...)
}

func isHashedKey(name []byte) bool { return len(name) > 0 && name[0] == 0 }

// newKey creates a key that has no row yet. If an erasure has renamed the key, it takes over the stored rate state.
func (p *Permits) newKey(q *queuerows.Queue, name []byte) (*queuerows.Key, error) {
	k := &queuerows.Key{Name: rows.Clone(name)}
	if q.Limits[queuerows.LimitRatePerKey] == 0 {
		return k, nil
	}
	row, err := p.tx.Get(q.KeyRow(hashedKey(q, name)))
	if row == nil || err != nil {
		return k, err
	}
	hashed, err := queuerows.ParseKey(nil, row)
	k.Pace.Last = hashed.Pace.Last
	return k, err
}

// KeyLeftovers finds the timers that were set before the last erasure and still contain the name of a queue key. It
// returns the operations that remove these names.
func KeyLeftovers(v *core.View) (list []core.Leftover, _ error) {
	before, err := v.ErasedIncarnation()
	if before == 0 || err != nil {
		return nil, err
	}
	var packed []byte
	err = timers.Each(v, rows.Table, func(t timers.Timer, payload []byte) error {
		if payload[0] == runtimers.DropKeys {
			list = append(list, core.Leftover{})
		}
		if payload[0] != runtimers.Key || t.Number > before {
			return nil
		}
		_, key, err := parseQueueTimer(payload[1:])
		if !isHashedKey(key) {
			packed = append(packed, rows.Pair(uint64(t.Due), t.Number)...)
		}
		return err
	})
	for some := range slices.Chunk(packed, maxErasedKeys*timerBytes) {
		list = append(list, core.Leftover{Op: ops.EraseQueueKeys, Body: wire.AppendBytes(nil, 1, some)})
	}
	return list, err
}

// DecodeEraseKeys decodes erase_queue_keys, whose field 1 is a packed list of timers.
func DecodeEraseKeys(b []byte) (list []timers.Timer, _ error) {
	var packed []byte
	f := wire.Walk(b)
	for f.Next() {
		if f.Number == 1 {
			f.SetBytes(&packed)
		} else {
			f.Unknown()
		}
	}
	if len(packed)%timerBytes != 0 {
		f.Failf("timers of %d bytes", len(packed))
	}
	for r := wire.ReadRow(packed); r.More(); {
		list = append(list, timers.Timer{Due: int64(r.BE8()), Number: r.BE8()})
	}
	return list, f.Err()
}

// EraseKeys executes the operation erase_queue_keys.
func (p *Permits) EraseKeys(list []timers.Timer) ([]byte, error) {
	for _, t := range list {
		payload, err := p.timers.PayloadOf(t)
		if len(payload) > 0 && payload[0] == runtimers.Key {
			payload = rows.Clone(payload)
			p.timers.Unset(t)
			err = p.eraseKey(t, payload[1:])
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// eraseKey replaces the name of a queue key by a hash, after the caller has canceled the key's timer t. A key that is
// in use keeps its name, and gets a new timer.
func (p *Permits) eraseKey(t timers.Timer, payload []byte) error {
	queue, name, err := parseQueueTimer(payload)
	if err != nil {
		return err
	}
	q, err := p.queue(queue)
	if q == nil || err != nil {
		return err
	}
	k, err := p.key(q, name)
	if err != nil {
		return err
	}
	if k.Pace.Timer == uint64(t.Due) {
		k.Pace.Timer = 0
	}
	if k.KeepsOnlyPace() {
		p.tx.Delete(q.KeyRow(name))
		k = &queuerows.Key{Name: hashedKey(q, name), Pace: queuerows.Pace{Last: k.Pace.Last}}
	}
	p.putKey(q, k)
	return nil
}

// Unreached implements core.StateMachine.Unreached. It counts the queue keys that have limits of their own. An erasure
// leaves these keys, because they are settings of their queue.
func Unreached(v *core.View, purge *core.Deletion) (list []core.Unreached, _ error) {
	if purge != nil {
		return nil, nil
	}
	it := v.Scan(rows.Table, []byte{rows.KindQueue}, []byte{rows.KindQueue + 1}, false)
	defer it.Close()
	for it.Next() {
		q, err := queuerows.ParseQueue(it.Key()[1:], it.Value())
		if err != nil {
			return nil, err
		}
		count, err := countLimitedKeys(q, v)
		if err != nil {
			return nil, err
		}
		if count > 0 {
			list = append(list, core.Unreached{Owner: core.Owner{Kind: "queue", Name: string(q.Name), Read: rights.OnQueue(core.Read, q.Name)[0]}, Count: count})
		}
	}
	return list, it.Err()
}

func countLimitedKeys(q *queuerows.Queue, v *core.View) (count uint64, _ error) {
	lo, hi := rows.PairsOf(rows.KindQueueKey, q.ID)
	it := v.Scan(rows.Table, lo, hi, false)
	defer it.Close()
	for it.Next() {
		k, err := queuerows.ParseKey(nil, it.Value())
		if err != nil {
			return 0, err
		}
		if k.Limits != [queuerows.KeyLimitCount]uint64{} {
			count++
		}
	}
	return count, it.Err()
}
