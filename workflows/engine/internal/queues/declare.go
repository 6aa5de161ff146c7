package queues

import (
	"cmp"
	"math"
	"math/bits"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Each limit of a queue belongs either to the code or to an operator. set_queue overrides a limit, and declare_queue
// changes only the limits that are not overridden.
//
// A queue has one period for all its rates. An overridden rate therefore overrides the period too, and the code's
// other rate is converted to that period.

var rateLimits = [...]int{queuerows.LimitRate, queuerows.LimitRatePerKey}

// DeclareQueue executes the operation declare_queue.
func (p *Permits) DeclareQueue(o runop.Queue) ([]byte, error) {
	q, err := p.queue(o.Name)
	if err != nil {
		return nil, err
	}
	if q == nil {
		_, err = p.Declared(&o)
		p.tx.Note(note.Queue{})
		return nil, err
	}
	limits, err := mergeLimits(q, o.Limits.Values)
	if err != nil {
		return nil, err
	}
	q.SetOverridden(q.Overridden())
	q.AwaitsLimits = false
	if limits == q.Limits {
		return nil, nil
	}
	p.setLimits(q, limits)
	return nil, rows.Audit(p.tx, "changed", "queue", string(q.Name))
}

// mergeLimits returns the code's limits, with the queue's overridden limits in their places.
func mergeLimits(q *queuerows.Queue, code queuerows.Limits) (queuerows.Limits, error) {
	merged := code
	overridden := q.Overridden()
	for i := range merged {
		if overridden.Has(i) {
			merged[i] = q.Limits[i]
		}
	}
	for _, i := range rateLimits {
		if code[i] == 0 || overridden.Has(i) {
			continue
		}
		merged[i] = convertRate(code[i], code.Per(), merged.Per())
		if merged[i] == 0 {
			return merged, event.Errorf(event.CodeCheckFailed,
				"queue %s: the code allows %d starts in %d ms, which is less than one in the period of %d ms that an operator has set; "+
					"set a longer period, or run edri queues reset",
				q.Name, code[i], code.Per()/int64(time.Millisecond), merged.Per()/int64(time.Millisecond))
		}
	}
	return merged, nil
}

// convertRate returns a rate for another period, rounded down.
func convertRate(rate uint64, from, to int64) uint64 {
	hi, lo := bits.Mul64(rate, uint64(to))
	if hi >= uint64(from) {
		return math.MaxInt32
	}
	converted, _ := bits.Div64(hi, lo, uint64(from))
	return min(converted, math.MaxInt32)
}

// override notes the limits that a set_queue is about to set.
func (p *Permits) override(q *queuerows.Queue, o *runop.Queue) {
	if p.tx.Feature() < feature.DeclaredLimits {
		return
	}
	set := o.Limits.Given()
	for _, i := range rateLimits {
		if set.Has(queuerows.LimitPer) && q.Limits[i] != 0 { // another period changes the meaning of this rate
			set.Add(i)
		}
	}
	values := &o.Limits.Values
	if cmp.Or(values[queuerows.LimitRate], values[queuerows.LimitRatePerKey], o.KeyLimits.Values[queuerows.KeyRate]) != 0 {
		set.Add(queuerows.LimitPer)
	}
	q.SetOverridden(q.Overridden() | set)
}

// ResetQueue executes the operation reset_queue. The keys keep their own limits, so the period stays overridden while
// a key has a rate.
func (p *Permits) ResetQueue(o runop.Queue) ([]byte, error) {
	q, err := p.existing(o.Name)
	if err != nil {
		return nil, err
	}
	hasRate, err := p.mayHaveKeyRate(q)
	if err != nil {
		return nil, err
	}
	var kept queuerows.LimitSet
	if hasRate {
		kept.Add(queuerows.LimitPer)
	}
	q.SetOverridden(kept)
	return nil, nil
}

// mayHaveKeyRate reports whether a key has a rate of its own, or the queue has too many keys to read in one entry.
func (p *Permits) mayHaveKeyRate(q *queuerows.Queue) (bool, error) {
	const maxKeys = 10_000
	prefix := q.KeyRow(nil)
	keys, err := rows.KeysIn(p.tx, prefix, rows.NumberKey(rows.KindQueueKey, q.ID+1), maxKeys)
	if err != nil || len(keys) == maxKeys {
		return true, err
	}
	for _, row := range keys {
		if k, err := p.key(q, row[len(prefix):]); err != nil || k.Limits[queuerows.KeyRate] != 0 {
			return true, err
		}
	}
	return false, nil
}
