package pacing

import (
	"context"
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

// Stamps returns the stamps of the last applied entry and of the last small commit, in nanoseconds. Both come from the
// leader's clock.
type Stamps func() (latest, small int64)

// Pacer decides when a node's bulk writes begin. It is safe for concurrent use.
type Pacer struct {
	stamps      Stamps
	all, beside chan struct{} // each holds a token for each write that it limits
}

// New returns a Pacer.
func New(stamps Stamps) *Pacer {
	return &Pacer{stamps: stamps, all: make(chan struct{}, writesAlone), beside: make(chan struct{}, writesBeside)}
}

// Begin waits for the turn of a write with the given size. Call done when the write has ended. The error is the context's.
func (p *Pacer) Begin(ctx context.Context, bytes int) (done func(), _ error) {
	if err := take(ctx, p.all); err != nil {
		return nil, err
	}
	if latest, small := p.stamps(); time.Duration(latest-small) >= quietAfter {
		return func() { <-p.all }, nil
	}
	if err := take(ctx, p.beside); err != nil {
		<-p.all
		return nil, err
	}
	began := time.Now()
	_, before := p.stamps()
	return func() {
		<-p.all
		if _, after := p.stamps(); after == before || bytes < largeBytes {
			<-p.beside
			return
		}
		time.AfterFunc(min(time.Since(began), quietAfter), func() { <-p.beside })
	}, nil
}

func take(ctx context.Context, tokens chan<- struct{}) error {
	select {
	case tokens <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
