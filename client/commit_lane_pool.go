package client

import (
	"context"
	"sync"

	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/seen"
)

// maxLanes limits the number of send queues (lanes) that a client's callers share. Each queue has its own stream, and
// holds up to 256 unanswered commits. The queues of producers do not count. If all queues are full, further callers
// wait.
const maxLanes = 16

// pool distributes the client's commits over lanes. A lane is a queue of commits with its own stream and session.
type pool struct {
	cluster *nodes.Cluster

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
		return Result{}, nodes.Ended(ctx, nil)
	}
	c.known = seen.In(ctx)
	if !p.submit(c) {
		return Result{}, rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "commit not sent"), ErrClosed)
	}
	select {
	case <-c.done:
	case <-ctx.Done():
		p.abandon(ctx, c)
	}
	if event.CodeOf(c.err) == event.CodeOutcomeUnknown {
		p.cluster.Wrote(nil)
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
	l := newLane(p.cluster, "")
	l.onRoom = p.refill
	p.lanes = append(p.lanes, l)
	p.cluster.Launch(l.run) // succeeds, because Client.Close closes the pool first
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
		c.settle(Result{}, nodes.Ended(ctx, nil))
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
		c.settle(Result{}, rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "commit not sent"), ErrClosed))
	}
	p.waiting = nil
}

// call tracks one commit until it has a result.
//
// At first the pool owns the fields. Once the commit is in a send queue (a lane), that queue's mutex guards them. After
// the done channel is closed, they belong to the caller.
type call struct {
	ops  []byte // the encoded operations
	n    int    // how many operations
	each bool
	// known has the revisions that the commit may expect after a restore, or is nil.
	known *seen.Revisions
	// unsearched is the first journal position that the caller has not searched for duplicates of the commit's
	// events. It is 0 if there was no search. See Producer.CommitSearched.
	unsearched event.Position

	// These fields hold the range of sequence numbers that the commit uses in its session. A Producer sets both fields
	// itself. Otherwise they are 0 until the commit is first sent.
	first, last uint64
	// These fields count how often the commit was sent (sends), and how many of these attempts certainly had no effect
	// (void). An attempt had no effect if there was no connection, or if the node said so.
	sends, void int
	// This field records how often the commit had been sent when a node last answered it. If the commit has been sent
	// more often by now, the latest attempt is still unanswered.
	heard int
	// settled is true once the caller has a result or an error.
	settled bool
	// finished is true once the cluster has answered, or can no longer answer, so the client need not resend the
	// call. The call stays in the queue until all earlier calls are finished too.
	finished bool
	// abandoned is true if the caller no longer waits. It got outcome_unknown if the commit may have been executed.
	abandoned bool

	lane *lane // guarded by pool.mu
	done chan struct{}
	// result and err are set before the done channel is closed.
	result Result
	err    error
}

func newCall(ops []byte, n int) *call {
	return &call{ops: ops, n: n, done: make(chan struct{})}
}

// mayBeExecuted reports whether a node may have executed the call, or may still execute it.
func (c *call) mayBeExecuted() bool { return c.sends > c.void }

func (c *call) settle(result Result, err error) {
	if c.settled {
		return
	}
	c.settled, c.result, c.err = true, result, err
	close(c.done)
}

// finish gives the caller its result, and marks the call for removal from the queue of commits.
func (c *call) finish(result Result, err error) {
	c.settle(result, err)
	c.finished = true
}
