package engine

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// wake has a timer look at a queue or a key by a time. Only an erasure cancels one: one too many does no harm.
func (w *work) wake(p *pace, due int64, kind byte, q *permitQueue, key []byte) {
	if p.timer == 0 || uint64(due) < p.timer {
		p.timer = uint64(due)
		w.m.timers.Set(w.tx, w.m, due, wire.AppendText(wire.AppendText([]byte{kind}, q.name), key))
	}
}

func parseQueueTimer(payload []byte) (queue, key []byte, _ error) {
	b := wire.ReadRow(payload)
	queue, key = b.Text(), b.Text()
	return queue, key, b.Done(errRow, "timer of a queue")
}

// woken is called by such a timer.
func (w *work) woken(kind byte, payload []byte) error {
	name, key, err := parseQueueTimer(payload)
	if err != nil {
		return err
	}
	q, err := w.queue(name)
	if q == nil || err != nil {
		return err
	}
	if w.tx.Feature() >= feature.RatesTogether && !w.m.awaitsFired(q) {
		w.m.woken = append(w.m.woken, string(name))
	}
	if kind == timerQueue {
		q.pace.fired(w.now())
		return nil
	}
	k, err := w.key(q, key)
	if err == nil {
		k.pace.fired(w.now())
		w.putKey(q, k)
	}
	return err
}

func (m *Machine) awaitsFired(q *permitQueue) bool { return slices.Contains(m.woken, string(q.name)) }

// Fired grants the permits that the timers of an entry have freed. If each timer granted its own,
// the order of the timers would choose among the keys, and not priority and turn.
func (m *Machine) Fired(tx *core.Tx) error {
	names := m.woken
	m.woken = nil
	for _, name := range names {
		err := m.within(tx, func(w *work) error {
			_, err := w.queue([]byte(name))
			return err
		})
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
