package queues

import (
	"slices"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// wake makes sure that a timer checks a queue or a key no later than the given time. An extra timer does no harm, so
// only an erasure cancels these timers.
func (p *Permits) wake(of *queuerows.Pace, due int64, kind byte, q *queuerows.Queue, key []byte) {
	if of.Timer == 0 || uint64(due) < of.Timer {
		of.Timer = uint64(due)
		p.timers.SetPayload(due, wire.AppendText(wire.AppendText([]byte{kind}, q.Name), key))
	}
}

func parseQueueTimer(payload []byte) (queue, key []byte, _ error) {
	b := wire.ReadRow(payload)
	queue, key = b.Text(), b.Text()
	return queue, key, b.Done(rows.ErrCorrupt, "timer of a queue")
}

// Woken handles a fired timer of a queue or a key, so that waiting runs and steps can start.
func (p *Permits) Woken(kind byte, payload []byte) error {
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
	if kind == runtimers.Queue {
		q.Pace.Fired(rows.Now(p.tx))
		return nil
	}
	k, err := p.key(q, key)
	if err == nil {
		k.Pace.Fired(rows.Now(p.tx))
		p.putKey(q, k)
	}
	return err
}

func (p *Permits) awaitsFired(q *queuerows.Queue) bool {
	return slices.Contains(*p.due, string(q.Name))
}

// Touch loads a queue, so that GrantPermits looks at it.
func (p *Permits) Touch(name string) error {
	_, err := p.queue([]byte(name))
	return err
}
