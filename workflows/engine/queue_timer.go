package engine

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// wake has a timer look at a queue or a key by a time. Only an erasure cancels one: one too many does no harm.
func (p *permitTable) wake(of *pace, due int64, kind byte, q *permitQueue, key []byte) {
	if of.timer == 0 || uint64(due) < of.timer {
		of.timer = uint64(due)
		p.timers.setPayload(due, wire.AppendText(wire.AppendText([]byte{kind}, q.name), key))
	}
}

func parseQueueTimer(payload []byte) (queue, key []byte, _ error) {
	b := wire.ReadRow(payload)
	queue, key = b.Text(), b.Text()
	return queue, key, b.Done(errRow, "timer of a queue")
}

// woken is called by such a timer.
func (p *permitTable) woken(kind byte, payload []byte) error {
	name, key, err := parseQueueTimer(payload)
	if err != nil {
		return err
	}
	q, err := p.queue(name)
	if q == nil || err != nil {
		return err
	}
	if p.tx.Feature() >= feature.RatesTogether && !p.awaitsFired(q) {
		*p.due = append(*p.due, string(name))
	}
	if kind == timerQueue {
		q.pace.fired(entryTime(p.tx))
		return nil
	}
	k, err := p.key(q, key)
	if err == nil {
		k.pace.fired(entryTime(p.tx))
		p.putKey(q, k)
	}
	return err
}

func (p *permitTable) awaitsFired(q *permitQueue) bool {
	return slices.Contains(*p.due, string(q.name))
}

// touch loads a queue, so that grantPermits looks at it.
func (p *permitTable) touch(name string) error {
	_, err := p.queue([]byte(name))
	return err
}

// Fired grants the permits that the timers of an entry have freed. If each timer granted its own,
// the order of the timers would choose among the keys, and not priority and turn.
func (m *applier) Fired(tx *core.Tx) error {
	names := m.woken
	m.woken = nil
	for _, name := range names {
		err := m.within(tx, func(x *execution) error { return x.permits.touch(name) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *pace) fired(now int64) {
	if p.timer <= uint64(now) {
		p.timer = 0
	}
}
