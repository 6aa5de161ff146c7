package consumer

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
	"github.com/edri-io/edri/managers"
)

// beginLocked starts the handler for a new delivery, or queues the delivery. The given time is when the delivery
// arrived.
func (m *member) beginLocked(d *delivery, now time.Time) {
	m.credits = max(0, m.credits-1)
	if old := m.held[d.Position]; old != nil {
		// The event was redelivered, so the earlier attempt is no longer valid.
		m.goneLocked(old, event.Errorf(event.CodeStaleToken, "position %d was delivered again", d.Position))
	}
	d.renewed = now
	m.startLocked(d)
}

// startLocked gives a delivery to a handler goroutine, or queues it until one is free.
func (m *member) startLocked(d *delivery) {
	d.ctx.parent = m.base
	m.held[d.Position] = d
	switch {
	case m.endingLocked():
		m.giveBackLocked(d)
	case m.busy >= m.consumer.Concurrency:
		m.waiting = append(m.waiting, d)
	default:
		m.busy++
		m.workerLocked().beginLocked(d)
	}
}

// A worker is a goroutine that handles one delivery after another, until its channel is closed. A new goroutine for
// each delivery would have to grow its stack each time, which costs more than a small handler.
type worker struct {
	deliveries chan *delivery // has room for one
	current    *delivery      // nil while the worker is idle; the member's mu guards it
}

func (w *worker) beginLocked(d *delivery) {
	w.current = d
	w.deliveries <- d
}

// workerLocked returns a goroutine that can run a handler. It reuses the goroutine that became idle last, or starts a
// new one.
func (m *member) workerLocked() *worker {
	if last := len(m.idle) - 1; last >= 0 {
		w := m.idle[last]
		m.idle = m.idle[:last]
		return w
	}
	w := &worker{deliveries: make(chan *delivery, 1)}
	m.workers[w] = struct{}{}
	m.handles.Add(1)
	go m.work(w)
	return w
}

// releaseLocked gives a worker the next waiting delivery, or makes the worker idle.
func (m *member) releaseLocked(w *worker) {
	if len(m.waiting) > 0 {
		w.beginLocked(m.waiting[0])
		m.waiting = m.waiting[1:]
		return
	}
	w.current = nil
	m.busy--
	m.idle = append(m.idle, w)
	if m.ending {
		m.endIdleLocked()
	}
}

// endIdleLocked stops the handler goroutines that have no delivery.
func (m *member) endIdleLocked() {
	for _, w := range m.idle {
		close(w.deliveries)
	}
	m.idle = nil
}

// retireLocked stops waiting for a worker that has ended or hangs. A second call does nothing.
func (m *member) retireLocked(w *worker) {
	if _, awaited := m.workers[w]; awaited {
		delete(m.workers, w)
		m.handles.Done()
	}
}

func (m *member) work(w *worker) {
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.retireLocked(w)
	}()
	for d := range w.deliveries {
		ctx, known := m.beginAttempt(&d.ctx, d)
		s := m.handle(ctx, d)
		s.Effects = completeEffects(s.Effects)
		effects, err := encodeEffects(d, s)
		isInNode := s.InNode.Ops() != nil
		if isInNode {
			effects = s.InNode.Ops()
		} else if err == nil {
			err = m.cluster.Epochs.CheckEffects(known, effects)
		}
		known.End()
		m.settle(w, d, s, m.traceEffects(d, effects, isInNode || len(s.Effects.Runs) > 0), err)
	}
}

// beginAttempt returns the context of an attempt. After a restore, it records the revisions that the attempt reads.
// The delivered event is the first of them.
func (m *member) beginAttempt(ctx context.Context, d *delivery) (context.Context, *seen.Revisions) {
	begin := seen.Attempt
	if m.gate != nil {
		begin = seen.ForeignAttempt
	}
	ctx, known := begin(ctx, m.cluster.Epochs.MovedTo())
	known.Saw(d.epoch, seen.Stream(d.Stream), uint64(d.Revision))
	return ctx, known
}

func (m *member) handle(base context.Context, d *delivery) managers.Settlement {
	if d.pause > 0 && !m.awaitRepeat(d) {
		return managers.Settlement{Verb: managers.Nak, InNode: nodeconsumer.GiveBack()}
	}
	if m.gate != nil {
		if !d.IsRecorded() {
			// Keep the member on this host for a while. A request that is not stored in the journal waits only
			// briefly for a member to reconnect.
			m.gate.Pin()
		}
		if !m.gate.Enter() {
			return managers.Settlement{Verb: managers.Nak, InNode: nodeconsumer.GiveBack()}
		}
		defer m.gate.Leave()
	}
	if m.consumer.Await != nil {
		base = m.consumer.Await(base, d.Delivery)
	}
	if d.firstBegan.IsZero() {
		d.firstBegan = time.Now()
	}
	ctx, cancel := m.limitTime(base, d)
	defer cancel()
	if kind, ok := d.Extensions[event.AttrKind]; ok && kind.String() == event.KindTunnel {
		ctx = frames.WithAttacher(ctx, frames.Attacher[managers.Effects]{Attach: m.attacher(d), Encode: m.encodeTunnelEffects})
	}
	if spans.On() && !spans.IsHosted(ctx) {
		return m.handleInSpan(ctx, d)
	}
	return m.consumer.Handle(ctx, d.Delivery)
}
