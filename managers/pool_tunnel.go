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
	out, err := newWorkerOutput(t)
	if err != nil {
		release()
		return err
	}
	defer i.attempts.add(ctx)()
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
	// sent is the last frame that earlier attempts wrote, and next the number of a frame that names none.
	sent, next uint64
}

func newWorkerOutput(t *rawTunnel) (*workerOutput, error) {
	if err := t.end.Compare(); err != nil {
		return nil, err
	}
	final, left := t.end.Earlier()
	return &workerOutput{
		tunnel: t, origin: origin{source: t.source, delivery: t.delivery},
		sent: final + uint64(left), next: final + 1,
	}, nil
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
	read, err := o.covered(c)
	if err != nil {
		return err
	}
	effects, err := c.effects(o.origin)
	if err != nil {
		return err
	}
	replies := make([]schema.Message, len(c.Replies))
	for i := range c.Replies {
		if replies[i], err = c.Replies[i].message(); err != nil {
			return err
		}
		o.noteJump(c.Replies[i].N)
	}
	return o.tunnel.commitThrough(read, effects, replies...)
}

// covered returns the last input frame that a commit covers. Only the worker knows how much of its input it has read.
// So if a kept tunnel has an open frame, a commit must say whether it covers that frame.
func (o *workerOutput) covered(c *workerCommit) (uint64, error) {
	if c.Read != nil {
		return *c.Read, nil
	}
	if received := o.tunnel.Received(); o.tunnel.Kept() && received > o.tunnel.end.Marked() {
		return 0, event.Errorf(event.CodeInvalid,
			"the commit has no field read, but the frames up to %d are open; set read to the last frame that the worker has handled, or to 0", received)
	}
	return 0, nil
}

// noteJump counts a frame. A worker that leaves numbers out keeps the replies of earlier attempts.
func (o *workerOutput) noteJump(number uint64) {
	if number > o.next {
		o.tunnel.Continue()
	}
	o.next = max(o.next, number) + 1
}

// send sends a frame, unless it is a repeat. A kept tunnel's end tells that by the data, a live tunnel by the number.
func (o *workerOutput) send(f *frameMessage) error {
	m, err := f.message()
	if err != nil {
		return err
	}
	switch {
	case o.tunnel.Kept() || f.N == 0:
	case f.N > o.next:
		return event.Errorf(event.CodeInvalid, "the worker wrote frame %d after frame %d; leave no gap", f.N, o.next-1)
	case f.N < o.next:
		return nil
	}
	o.noteJump(f.N)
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
