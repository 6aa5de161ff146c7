package client

import (
	"context"
	"sync"

	"github.com/edri-io/edri/event"
)

// maxLanes limits the number of send queues (lanes) that a client's callers share. Each queue has its own stream, and
// holds up to 256 unanswered commits. The queues of producers do not count. If all queues are full, further callers
// wait.
const maxLanes = 16

// pool distributes the client's commits over lanes. A lane is a queue of commits with its own stream and session.
type pool struct {
	client *Client

	mu    sync.Mutex
	lanes []*lane
	// waiting has the commits that found all send queues (lanes) full, in order. The number of callers limits its
	// length, because each caller blocks until its commit is done.
	waiting []*call
	closed  bool
}

// do queues a commit for sending, and waits for its result or for the end of ctx.
func (p *pool) do(ctx context.Context, c *call) (Result, error) {
	if err := ctx.Err(); err != nil {
		return Result{}, ended(ctx, nil)
	}
	if !p.submit(c) {
		return Result{}, withCause(event.Errorf(event.CodeUnavailable, "commit not sent"), ErrClosed)
	}
	select {
	case <-c.done:
	case <-ctx.Done():
		p.abandon(ctx, c)
	}
	if event.CodeOf(c.err) == event.CodeOutcomeUnknown {
		p.client.wrote(nil)
	}
	return c.result, c.err
}

// submit adds a commit to the first send queue (lane) that has room, so that commits are batched into few frames. If
// no lane has room, the commit waits. submit returns false if the client is closed.
func (p *pool) submit(c *call) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return false
	}
	if len(p.waiting) > 0 || !p.placeLocked(c) {
		p.waiting = append(p.waiting, c)
	}
	return true
}

func (p *pool) placeLocked(c *call) bool {
	for _, l := range p.lanes {
		if l.offer(c) {
			c.lane = l
			return true
		}
	}
	if len(p.lanes) == maxLanes {
		return false
	}
	l := newLane(p.client, "")
	l.onRoom = p.refill
	p.lanes = append(p.lanes, l)
	p.client.start(l)
	c.lane = l
	return l.offer(c)
}

// refill moves waiting commits into the send queues (lanes). A lane calls it when the lane has room again.
func (p *pool) refill() {
	p.mu.Lock()
	defer p.mu.Unlock()
	moved := 0
	for moved < len(p.waiting) && p.placeLocked(p.waiting[moved]) {
		moved++
	}
	if moved > 0 {
		rest := copy(p.waiting, p.waiting[moved:])
		clear(p.waiting[rest:])
		p.waiting = p.waiting[:rest]
	}
}

// abandon ends the wait for a commit because the caller's context has ended. The caller gets an error unless the
// result has arrived.
func (p *pool) abandon(ctx context.Context, c *call) {
	p.mu.Lock()
	l := c.lane
	if l == nil {
		for i, w := range p.waiting {
			if w == c {
				p.waiting = append(p.waiting[:i], p.waiting[i+1:]...)
				break
			}
		}
		c.settle(Result{}, ended(ctx, nil))
	}
	p.mu.Unlock()
	if l != nil {
		l.abandon(ctx, c)
	}
}

// close fails the commits that still wait for room in a send queue (lane). Each lane fails its own commits.
func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, c := range p.waiting {
		c.settle(Result{}, withCause(event.Errorf(event.CodeUnavailable, "commit not sent"), ErrClosed))
	}
	p.waiting = nil
}
