package transport

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
)

// pace is a rate limiter for bytes, shared by all its callers. Each caller reserves the next free time slot.
type pace struct {
	rate int64 // bytes per second

	mu   sync.Mutex
	free time.Time // the start of the next free time slot
}

// wait blocks until the caller may send n bytes.
func (p *pace) wait(ctx context.Context, n int) error {
	p.mu.Lock()
	now := time.Now()
	if p.free.Before(now) {
		p.free = now
	}
	delay := p.free.Sub(now)
	p.free = p.free.Add(time.Duration(float64(n) / float64(p.rate) * float64(time.Second)))
	p.mu.Unlock()
	if delay <= 0 {
		return ctx.Err()
	}
	return timing.Sleep(ctx, delay)
}
