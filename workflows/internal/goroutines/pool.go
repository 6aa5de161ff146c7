package goroutines

import (
	"sync"
	"sync/atomic"
)

// maxIdleTurns is how many goroutines of a Pool may wait for work.
const maxIdleTurns = 64

// Pool is a worker's pool of goroutines. Each job, called a turn, does the pending work of one run. It
// reuses goroutines, because a new one must first grow its stack, which takes about a tenth of a short
// turn. A turn never waits for a free goroutine.
type Pool struct {
	group  sync.WaitGroup
	next   chan func()
	closed chan struct{}
	idle   atomic.Int32
}

// NewPool returns a pool without goroutines. The caller must call Close.
func NewPool() *Pool { return &Pool{next: make(chan func()), closed: make(chan struct{})} }

// Start runs the given function on another goroutine.
func (p *Pool) Start(turn func()) {
	select {
	case p.next <- turn:
	default:
		p.group.Go(func() { p.serve(turn) })
	}
}

func (p *Pool) serve(turn func()) {
	GrowStack()
	for ; turn != nil; turn = p.await() {
		turn()
	}
}

// await returns the goroutine's next job, or nil if the pool does not need the goroutine.
func (p *Pool) await() (turn func()) {
	defer p.idle.Add(-1)
	if p.idle.Add(1) <= maxIdleTurns {
		select {
		case turn = <-p.next:
		case <-p.closed:
		}
	}
	return turn
}

// Close waits for all jobs of the pool, including jobs that other jobs start.
func (p *Pool) Close() {
	close(p.closed)
	p.group.Wait()
}
