package workflows

import (
	"sync"
	"sync/atomic"
)

// maxIdleTurns is how many goroutines of a turnPool may wait for work.
const maxIdleTurns = 64

// turnPool is a worker's pool of goroutines. Each job, called a turn, does the pending work of one run. It
// reuses goroutines, because a new one must first grow its stack, which takes about a tenth of a short
// turn. A turn never waits for a free goroutine.
type turnPool struct {
	group  sync.WaitGroup
	next   chan func()
	closed chan struct{}
	idle   atomic.Int32
}

func newTurnPool() *turnPool { return &turnPool{next: make(chan func()), closed: make(chan struct{})} }

// start runs the given function on another goroutine.
func (p *turnPool) start(turn func()) {
	select {
	case p.next <- turn:
	default:
		p.group.Go(func() { p.serve(turn) })
	}
}

func (p *turnPool) serve(turn func()) {
	growStack()
	for ; turn != nil; turn = p.await() {
		turn()
	}
}

// await returns the goroutine's next job, or nil if the pool does not need the goroutine.
func (p *turnPool) await() (turn func()) {
	defer p.idle.Add(-1)
	if p.idle.Add(1) <= maxIdleTurns {
		select {
		case turn = <-p.next:
		case <-p.closed:
		}
	}
	return turn
}

// close waits for all jobs of the pool, including jobs that other jobs start.
func (p *turnPool) close() {
	close(p.closed)
	p.group.Wait()
}
