package client

import (
	"context"
	"sync"

	"github.com/edri-io/edri/event"
)

// maxLanes limits the number of anonymous lanes. Each lane holds up to 256 unanswered commits. If all lanes are
// full, further callers wait.
const maxLanes = 16

// pool hands calls to lanes.
type pool struct {
	client *Client

	mu    sync.Mutex
	lanes []*lane
	// waiting has the calls that no lane had room for, in order. The number of callers bounds it, because each
	// caller waits for its call.
	waiting []*call
	closed  bool
}

// do executes a commit.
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
	return c.result, c.err
}

// submit adds the call to the first lane that has room, so that calls are batched into few frames. If no lane has
// room, the call waits. submit returns false if the client is closed.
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

// refill moves waiting calls to the lanes, after a lane has made room.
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

// abandon settles the call for a caller whose context has ended.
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

// close fails the calls that are waiting for a lane. Each lane fails its own calls.
func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, c := range p.waiting {
		c.settle(Result{}, withCause(event.Errorf(event.CodeUnavailable, "commit not sent"), ErrClosed))
	}
	p.waiting = nil
}
