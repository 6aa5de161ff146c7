package shared

import (
	"context"
	"sync"
)

// Progress tracks the last Raft index that this node has applied, and lets goroutines wait for an index.
type Progress struct {
	mu      sync.Mutex
	index   uint64
	term    uint64 // term of the last applied command
	changed chan struct{}
}

// NewProgress returns a Progress that starts at the given entry.
func NewProgress(index, term uint64) *Progress {
	return &Progress{index: index, term: term, changed: make(chan struct{})}
}

// Advance records an applied index and wakes the waiting goroutines. A term of 0 leaves the recorded term unchanged.
func (p *Progress) Advance(index, term uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.index = max(p.index, index)
	p.term = max(p.term, term)
	close(p.changed)
	p.changed = make(chan struct{})
}

// Get returns the applied index, and the term of the last applied command.
func (p *Progress) Get() (index, term uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.index, p.term
}

// LastTerm returns the term of the last command that was applied.
func (p *Progress) LastTerm() uint64 {
	_, term := p.Get()
	return term
}

// Watch returns a channel that is closed when the node has applied more entries.
func (p *Progress) Watch() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

// Wait returns once the node has applied the index.
func (p *Progress) Wait(ctx context.Context, index uint64) error {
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
