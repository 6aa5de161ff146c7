package consensus

import (
	"context"
	"sync"
)

// progress tracks the last Raft index that this node has applied, and lets goroutines wait for an index.
type progress struct {
	mu      sync.Mutex
	index   uint64
	term    uint64 // term of the last applied command
	changed chan struct{}
}

func newProgress(index, term uint64) *progress {
	return &progress{index: index, term: term, changed: make(chan struct{})}
}

// advance records an applied index and wakes the waiting goroutines. A term of 0 leaves the recorded term unchanged.
func (p *progress) advance(index, term uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.index = max(p.index, index)
	p.term = max(p.term, term)
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *progress) get() (index, term uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.index, p.term
}

// lastTerm returns the term of the last command that was applied.
func (p *progress) lastTerm() uint64 {
	_, term := p.get()
	return term
}

// watch returns a channel that is closed when the node has applied more entries.
func (p *progress) watch() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

// wait returns once the node has applied the index.
func (p *progress) wait(ctx context.Context, index uint64) error {
	for {
		p.mu.Lock()
		reached, changed := p.index >= index, p.changed
		p.mu.Unlock()
		if reached {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
