package managers

import (
	"context"
	"errors"
	"io"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

type rawTunnel = Tunnel[schema.Message, schema.Message]

// servesTunnel reports whether a delivery may be a tunnel for the processes. For a worker that has not
// asked for tunnels, an opening event is an ordinary event.
func (p *pool) servesTunnel(d *Delivery) bool {
	if !d.isTunnel() {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.tunnels
}

// handleTunnel attaches to a delivery's tunnel and has a process serve it. If another subscription has
// the tunnel, or there is none, the process gets an ordinary event.
func (r *run) handleTunnel(ctx context.Context, p *pool, d *Delivery) (Effects, error) {
	i := p.takeTunnelSlot()
	if i == nil {
		return Effects{}, frames.ErrWorkersFull
	}
	err := r.attach(ctx, d, func(ctx context.Context, s *served) error { return i.serveTunnel(ctx, &rawTunnel{served: s}) })
	if err != nil {
		p.releaseTunnelSlot(i)
	}
	if errors.Is(err, ErrSkip) {
		return p.handle(p.await(ctx, d), d)
	}
	return Effects{}, err
}

// takeTunnelSlot takes a slot of the ready process that has the most; nil: none has one.
func (p *pool) takeTunnelSlot() (best *instance) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, i := range p.ready {
		if i.tunnelSlots > 0 && (best == nil || i.tunnelSlots > best.tunnelSlots) {
			best = i
		}
	}
	if best != nil {
		best.tunnelSlots--
	}
	return best
}

func (p *pool) releaseTunnelSlot(i *instance) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i.tunnelSlots++
}

// serveTunnel is the handler of a tunnel for which a slot of the process was taken.
func (i *instance) serveTunnel(ctx context.Context, t *rawTunnel) (err error) {
	release := func() { i.pool.releaseTunnelSlot(i) }
	sent, err := t.end.Flush()
	if err != nil {
		release()
		return err
	}
	out := workerOutput{tunnel: t, origin: origin{source: t.source, delivery: t.delivery}, sent: sent, next: sent - uint64(t.Continue()) + 1}
	deliver := newDeliver(0, t.delivery, 0)
	deliver.Deliver.Tunnel = &tunnelMessage{Kept: t.Kept(), Next: out.next, Sent: sent}
	w, err := i.openTunnel(deliver, release)
	if err != nil {
		return err
	}
	defer func() { i.closeTunnel(w, err) }()
	defer context.AfterFunc(ctx, func() { i.closeTunnel(w, context.Cause(ctx)) })()
	go receive(t, w) // until the tunnel's end stops, which follows this function's return
	for {
		line, ok := w.pop()
		switch {
		case !ok:
			return context.Cause(ctx)
		case line.last != nil:
			return out.finish(ctx, line.last)
		}
		if err := out.take(line); err != nil {
			return err
		}
	}
}

// receive passes the caller's messages on to the worker. An error of the tunnel ends the handler's context.
func receive(t *rawTunnel, w *workerTunnel) {
	for {
		m, err := t.Next()
		if errors.Is(err, io.EOF) {
			w.offer(hostMessage{End: &hostEnd{ID: w.id}})
		}
		if err != nil || !w.offer(newFrame(w.id, m)) {
			return
		}
	}
}

// workerOutput executes a worker's lines for one tunnel, in their order.
type workerOutput struct {
	tunnel *rawTunnel
	origin origin
	// sent is the last frame that the tunnel has, and next the number of a frame that names none.
	sent, next uint64
}

func (o *workerOutput) take(line tunnelLine) error {
	switch {
	case line.frame != nil:
		return o.send(line.frame)
	case line.commit != nil:
		effects, err := line.commit.effects(o.origin)
		if err != nil {
			return err
		}
		o.next = o.sent + 1 // the commit covers all output so far
		return o.tunnel.commitThrough(line.commit.Read, effects)
	case line.end.Problem != nil:
		return line.end.Problem
	}
	return o.tunnel.CloseSend()
}

// send sends a frame, unless the tunnel has a frame with its number.
func (o *workerOutput) send(f *frameMessage) error {
	m, err := f.message()
	if err != nil {
		return err
	}
	if f.N != 0 {
		o.next = f.N
	}
	if o.next > o.sent+1 {
		return event.Errorf(event.CodeInvalid, "the worker wrote frame %d after frame %d; leave no gap", o.next, o.sent)
	}
	o.next++
	if o.next <= o.sent+1 {
		return nil
	}
	o.sent++
	return o.tunnel.Send(m)
}

// finish returns the handler's result for the worker's answer.
func (o *workerOutput) finish(ctx context.Context, a *answer) (err error) {
	if a.err != nil {
		return a.err
	}
	*EffectsFrom(ctx), err = a.ack.tunnelEffects(o.origin)
	return err
}
