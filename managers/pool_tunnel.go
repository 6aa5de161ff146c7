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
	out, err := newWorkerOutput(t, i.comparesReplies || t.isDeclared())
	if err != nil {
		release()
		return err
	}
	deliver := newDeliver(0, t.delivery, 0)
	deliver.Deliver.Tunnel = &tunnelMessage{Kept: t.Kept(), Next: out.next, Sent: out.sent}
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
		m, err := frames.Next[schema.Message](t.end)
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
	// compares says that the tunnel's end drops repeats. Otherwise the numbers decide.
	compares bool
}

func newWorkerOutput(t *rawTunnel, compare bool) (*workerOutput, error) {
	o := &workerOutput{tunnel: t, origin: origin{source: t.source, delivery: t.delivery}, compares: compare && t.Kept()}
	if o.compares {
		err := t.end.Compare()
		final, left := t.end.Earlier()
		o.sent, o.next = final+uint64(left), final+1
		return o, err
	}
	sent, err := t.end.Flush()
	o.sent, o.next = sent, sent-uint64(t.Continue())+1
	return o, err
}

func (o *workerOutput) take(line tunnelLine) error {
	switch {
	case line.frame != nil:
		return o.send(line.frame)
	case line.commit != nil:
		return o.commit(line.commit)
	case line.end.Problem != nil:
		return line.end.Problem
	}
	return o.tunnel.CloseSend()
}

func (o *workerOutput) commit(c *workerCommit) error {
	effects, err := c.effects(o.origin)
	if err != nil {
		return err
	}
	replies := make([]schema.Message, len(c.Replies))
	for i := range c.Replies {
		if replies[i], err = c.Replies[i].message(); err != nil {
			return err
		}
		if o.compares {
			o.noteJump(c.Replies[i].N)
		}
	}
	if !o.compares {
		o.sent += uint64(len(replies))
		o.next = o.sent + 1 // the commit covers all output so far
	}
	if effects.Len() == 0 && len(replies) == 0 {
		o.tunnel.checkEmptyCommit(c.Read)
	}
	if err := o.tunnel.commitThrough(c.Read, effects, replies...); err != nil {
		return err
	}
	o.tunnel.checkReadAhead(effects.Len() > 0)
	return nil
}

// noteJump counts a frame that is compared. A worker that leaves numbers out keeps the replies of earlier attempts.
func (o *workerOutput) noteJump(number uint64) {
	if number > o.next {
		o.tunnel.Continue()
	}
	o.next = max(o.next, number) + 1
}

// send sends a frame, unless the tunnel has it already.
func (o *workerOutput) send(f *frameMessage) error {
	m, err := f.message()
	if err != nil {
		return err
	}
	if o.compares {
		o.noteJump(f.N)
		return o.tunnel.Send(m)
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
