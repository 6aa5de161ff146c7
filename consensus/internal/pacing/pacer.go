package pacing

import (
	"context"
	"sync"
	"time"
)

const (
	// writesAlone and writesBeside are the numbers of bulk writes under way, without and with small commits.
	writesAlone, writesBeside = 8, 2
	// quietAfter is how long after the last small commit the bulk writes count as alone.
	quietAfter = time.Second
	// largeBytes is the size from which a write pauses. A smaller write spends its time on the commit, not on its bytes.
	largeBytes = 64 << 10
)

// Pacer decides when a node's bulk writes begin. It is safe for concurrent use.
type Pacer struct {
	smallCommits func() int64
	all, beside  chan struct{} // each holds a token for each write that it limits

	mu     sync.Mutex
	seen   int64     // the last result of smallCommits
	seenAt time.Time // when that result has last changed
}

// New returns a Pacer. The result of smallCommits must change with each small commit.
func New(smallCommits func() int64) *Pacer {
	return &Pacer{smallCommits: smallCommits, all: make(chan struct{}, writesAlone), beside: make(chan struct{}, writesBeside)}
}

// Begin waits for the turn of a write with the given size. Call done when the write has ended. The error is the context's.
func (p *Pacer) Begin(ctx context.Context, bytes int) (done func(), _ error) {
	if err := take(ctx, p.all); err != nil {
		return nil, err
	}
	if p.isQuiet() {
		return func() { <-p.all }, nil
	}
	if err := take(ctx, p.beside); err != nil {
		<-p.all
		return nil, err
	}
	began, before := time.Now(), p.smallCommits()
	return func() {
		<-p.all
		if bytes < largeBytes || p.smallCommits() == before {
			<-p.beside
			return
		}
		time.AfterFunc(min(time.Since(began), quietAfter), func() { <-p.beside })
	}, nil
}

func (p *Pacer) isQuiet() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := p.smallCommits(); n != p.seen {
		p.seen, p.seenAt = n, time.Now()
	}
	return time.Since(p.seenAt) >= quietAfter
}

func take(ctx context.Context, tokens chan<- struct{}) error {
	select {
	case tokens <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
