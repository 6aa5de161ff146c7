package queues

import (
	"cmp"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// maxQueues keeps the list of all queues, and their metrics, small.
const maxQueues = 1000

// Declared returns the queue that o names. If the queue does not exist, Declared creates it with the limits of o. It
// returns an *event.Error if there are too many queues.
func (p *Permits) Declared(o *runop.Queue) (*queuerows.Queue, error) {
	if q, err := p.queueForCode(o); q != nil || err != nil {
		return q, err
	}
	all, err := rows.KeysIn(p.tx, []byte{rows.KindQueue}, []byte{rows.KindQueue + 1}, maxQueues)
	if err != nil {
		return nil, err
	}
	if len(all) == maxQueues {
		return nil, event.Errorf(event.CodeQuotaExceeded, "there are %d queues, the most there may be: use keys within one queue", maxQueues)
	}
	return p.newQueue(o), nil
}

// queueForCode returns the queue that workflow code declares, or nil if the queue does not exist. A queue that still
// awaits its limits takes them from the declaration.
func (p *Permits) queueForCode(o *runop.Queue) (*queuerows.Queue, error) {
	q, err := p.queue(o.Name)
	if err != nil || q == nil || !q.AwaitsLimits {
		return q, err
	}
	q.AwaitsLimits = false
	for i, declared := range o.Limits.Values {
		q.Limits[i] = cmp.Or(q.Limits[i], declared)
	}
	return q, nil
}

func (p *Permits) newQueue(o *runop.Queue) *queuerows.Queue {
	q := &queuerows.Queue{Name: rows.Clone(o.Name), ID: p.tx.Incarnation(), Limits: o.Limits.Values}
	if p.tx.Feature() >= feature.DeclaredLimits {
		q.SetOverridden(0)
	}
	p.queues = append(p.queues, q)
	// Write the row now, so that it counts towards maxQueues.
	p.tx.Put(rows.NameKey(rows.KindQueue, q.Name), q.Append(nil))
	return q
}

// existing returns the queue that an operation names.
func (p *Permits) existing(name []byte) (*queuerows.Queue, error) {
	q, err := p.queue(name)
	if q == nil && err == nil {
		err = noQueue(name)
	}
	p.tx.Note(note.Queue{})
	return q, err
}

func noQueue(name []byte) error {
	return event.Errorf(event.CodeNotFound, "there is no queue %s", name)
}

// SetQueue executes the operation set_queue.
func (p *Permits) SetQueue(o runop.Queue) ([]byte, error) {
	q, err := p.queue(o.Name)
	if err != nil {
		return nil, err
	}
	if q == nil {
		q, err = p.Declared(&o)
		if err != nil {
			return nil, err
		}
		q.AwaitsLimits = p.tx.Feature() >= feature.LateQueueLimits
	}
	if o.Limits.SetsThroughput() {
		q.AwaitsLimits = false
	}
	p.override(q, &o)
	changed := q.Limits
	o.Limits.ApplyTo(changed[:])
	p.setLimits(q, changed)
	if len(o.Key) == 0 {
		return nil, nil
	}
	k, err := p.key(q, o.Key)
	if err == nil {
		o.KeyLimits.ApplyTo(k.Limits[:])
		p.putKey(q, k)
	}
	return nil, err
}

// setLimits replaces a queue's limits. If the limits for each key change, all keys are checked again.
func (p *Permits) setLimits(q *queuerows.Queue, to queuerows.Limits) {
	p.tx.Note(note.Queue{})
	for _, i := range [...]int{queuerows.LimitAtOncePerKey, queuerows.LimitRatePerKey, queuerows.LimitPer} {
		if to[i] != q.Limits[i] {
			q.Sweep = q.KeyRow(nil)
		}
	}
	q.Limits = to
}

// PauseQueue executes the operation pause_queue.
func (p *Permits) PauseQueue(o runop.PauseQueue) ([]byte, error) {
	q, err := p.existing(o.Name)
	if err != nil || q.Paused == o.Paused {
		return nil, err
	}
	q.Paused, q.PausedBy = o.Paused, ""
	if o.Paused {
		q.PausedBy = p.tx.Actor()
	}
	return nil, nil
}

// DeleteQueue executes the operation delete_queue.
func (p *Permits) DeleteQueue(o runop.PauseQueue) ([]byte, error) {
	q, err := p.existing(o.Name)
	if err != nil {
		return nil, err
	}
	if q.Held+q.Waiting+q.Suspended > 0 {
		return nil, event.Errorf(event.CodeCheckFailed, "queue %s has work: %d with a permit, %d waiting; let it end, or cancel its runs", q.Name, q.Held, q.Waiting+q.Suspended)
	}
	p.queues = nil
	p.tx.Delete(rows.NameKey(rows.KindQueue, q.Name))
	return nil, p.DropKeys(q.ID)
}

// DropKeys deletes the keys of a queue that was deleted.
func (p *Permits) DropKeys(id uint64) error {
	lo, hi := rows.PairsOf(rows.KindQueueKey, id)
	keys, err := rows.KeysIn(p.tx, lo, hi, limits.MaxClosed)
	for _, row := range keys {
		p.tx.Delete(row)
	}
	if len(keys) == limits.MaxClosed {
		p.timers.Set(rows.Now(p.tx), runtimers.DropKeys, id, 0)
	}
	return err
}
