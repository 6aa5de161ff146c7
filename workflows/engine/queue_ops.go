package engine

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// maxQueues keeps the list of all queues, and their metrics, small.
	maxQueues = 1000
	maxWeight = 1000
	minPer    = uint64(time.Millisecond)
	maxPer    = uint64(366 * 24 * time.Hour)
)

// settings are an edri.v1.QueueLimits or KeyLimits: the fields that are present, by their numbers less one.
type settings struct {
	values [limitCount]uint64
	given  [limitCount]bool
}

// decode reads the field that f is at, a message with count fields.
func (s *settings) decode(f *wire.Fields, count uint32) {
	var b []byte
	f.SetBytes(&b)
	g := wire.Walk(b)
	for g.Next() {
		if i := g.Number - 1; i < count {
			g.SetUint64(&s.values[i])
			s.given[i] = true
		} else {
			g.Unknown()
		}
	}
	f.Fail(g.Err())
}

func (s *settings) applyTo(limits []uint64) {
	for i := range limits {
		if s.given[i] {
			limits[i] = s.values[i]
		}
	}
}

func (s *settings) check() error {
	switch per := s.values[limitPer]; {
	case per != 0 && (per < minPer || per > maxPer):
		return invalid("per: %d ns is not within 1 ms and 366 days", int64(per))
	case max(slices.Max(s.values[:limitPer]), s.values[limitMaxWaiting]) > math.MaxInt32:
		return invalid("limits: a count is above %d", math.MaxInt32)
	}
	return checkDuration("alarm_after", int64(s.values[limitAlarmAfter]))
}

// queueOp is an edri.v1.SetQueue, or a DeclaredQueue, which has its first two fields.
type queueOp struct {
	name      []byte
	limits    settings
	key       []byte
	keyLimits settings
}

func decodeQueue(b []byte) (queueOp, error) { return decodeQueueFields(b, 4) }

// declare reads the field that f is at, an edri.v1.DeclaredQueue.
func (o *queueOp) declare(f *wire.Fields) {
	var b []byte
	f.SetBytes(&b)
	declared, err := decodeQueueFields(b, 2)
	*o = declared
	f.Fail(err)
}

func decodeQueueFields(b []byte, fields uint32) (queueOp, error) {
	var o queueOp
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number > fields:
			f.Unknown()
		case f.Number == 1:
			f.SetBytes(&o.name)
		case f.Number == 2:
			o.limits.decode(&f, limitCount)
		case f.Number == 3:
			f.SetBytes(&o.key)
		default:
			o.keyLimits.decode(&f, keyLimitCount)
		}
	}
	return o, f.Err()
}

func checkQueue(o queueOp) error {
	switch {
	case (len(o.key) == 0) != (o.keyLimits == settings{}):
		return invalid("key and key_limits: give both or none")
	case o.keyLimits.values[keyWeight] > maxWeight:
		return invalid("weight: %d is above %d", o.keyLimits.values[keyWeight], maxWeight)
	}
	return cmp.Or(event.CheckName("queue", o.name), checkKey(o.key), o.limits.check(), o.keyLimits.check())
}

func checkKey(key []byte) error { return event.CheckText("key", key, event.MaxNameBytes) }

func checkPriority(priority uint32) error {
	if priority > priorities {
		return invalid("priority: %d is not within 1 and %d", priority, priorities)
	}
	return nil
}

// pauseQueueOp is an edri.v1.PauseQueue, or a DeleteQueue, which has its first field.
type pauseQueueOp struct {
	name   []byte
	paused bool
}

func decodePauseQueue(b []byte) (pauseQueueOp, error) {
	var o pauseQueueOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetBool(&o.paused)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkPauseQueue(o pauseQueueOp) error { return event.CheckName("queue", o.name) }

func checkDeleteQueue(o pauseQueueOp) error {
	if o.paused {
		return invalid("decode operation: unknown field 2")
	}
	return checkPauseQueue(o)
}

func onQueue(verb core.Verb, name []byte) []core.Right {
	return []core.Right{{Verb: verb, Object: core.Queues, Name: string(name)}}
}

// declared returns a queue, and creates it with the limits of o if there is none. An *event.Error says that
// there are too many.
func (p *permitTable) declared(o *queueOp) (*permitQueue, error) {
	if q, err := p.queue(o.name); q != nil || err != nil {
		return q, err
	}
	all, err := keysIn(p.tx, []byte{kindQueue}, []byte{kindQueue + 1}, maxQueues)
	if err != nil {
		return nil, err
	}
	if len(all) == maxQueues {
		return nil, event.Errorf(event.CodeQuotaExceeded, "there are %d queues, the most there may be: use keys within one queue", maxQueues)
	}
	return p.newQueue(o), nil
}

func (p *permitTable) newQueue(o *queueOp) *permitQueue {
	q := &permitQueue{name: clone(o.name), id: p.tx.Incarnation(), limits: o.limits.values}
	p.queues = append(p.queues, q)
	p.tx.Put(nameKey(kindQueue, q.name), q.append(nil)) // so that it is counted
	return q
}

// existing returns the queue that an operation names.
func (p *permitTable) existing(name []byte) (*permitQueue, error) {
	q, err := p.queue(name)
	if q == nil && err == nil {
		err = noQueue(name)
	}
	p.tx.Note(noteQueue{})
	return q, err
}

func noQueue(name []byte) error {
	return event.Errorf(event.CodeNotFound, "there is no queue %s", name)
}

// setQueue executes set_queue.
func (p *permitTable) setQueue(o queueOp) ([]byte, error) {
	q, err := p.declared(&o)
	if err != nil {
		return nil, err
	}
	p.tx.Note(noteQueue{})
	was := q.limits
	o.limits.applyTo(q.limits[:])
	for _, i := range [...]int{limitAtOncePerKey, limitRatePerKey, limitPer} {
		if was[i] != q.limits[i] {
			q.sweep = q.keyRow(nil)
		}
	}
	if len(o.key) == 0 {
		return nil, nil
	}
	k, err := p.key(q, o.key)
	if err == nil {
		o.keyLimits.applyTo(k.limits[:])
		p.putKey(q, k)
	}
	return nil, err
}

// pauseQueue executes pause_queue.
func (p *permitTable) pauseQueue(o pauseQueueOp) ([]byte, error) {
	q, err := p.existing(o.name)
	if err != nil || q.paused == o.paused {
		return nil, err
	}
	q.paused, q.pausedBy = o.paused, ""
	if o.paused {
		q.pausedBy = p.tx.Actor()
	}
	return nil, nil
}

// deleteQueue executes delete_queue.
func (p *permitTable) deleteQueue(o pauseQueueOp) ([]byte, error) {
	q, err := p.existing(o.name)
	if err != nil {
		return nil, err
	}
	if q.held+q.waiting+q.suspended > 0 {
		return nil, event.Errorf(event.CodeCheckFailed, "queue %s has work: %d with a permit, %d waiting; let it end, or cancel its runs", q.name, q.held, q.waiting+q.suspended)
	}
	p.queues = nil
	p.tx.Delete(nameKey(kindQueue, q.name))
	return nil, p.dropKeys(q.id)
}

// dropKeys deletes the keys of a queue that was deleted.
func (p *permitTable) dropKeys(id uint64) error {
	lo, hi := pairsOf(kindQueueKey, id)
	rows, err := keysIn(p.tx, lo, hi, maxClosed)
	for _, row := range rows {
		p.tx.Delete(row)
	}
	if len(rows) == maxClosed {
		p.timers.setTimer(entryTime(p.tx), timerDropKeys, id, 0)
	}
	return err
}
