package foreign

import (
	"context"
	"sync"
	"time"
)

// pinTime is how long Pin prevents a move.
const pinTime = 10 * time.Minute

// Gate lets a worker leave its host at a moment when none of its steps and handlers is running.
// Each step and each delivery enters the gate before it begins. The zero Gate is open.
//
//	open ── Close ──▶ holding ── the running work ends in time ──▶ closed
//	  ▲                  │
//	  └──── otherwise ───┘
type Gate struct {
	mu          sync.Mutex
	running     int
	pinnedUntil time.Time
	closed      bool
	// Both channels are nil unless the gate is holding work back.
	wake    chan struct{} // closed when Close can decide
	decided chan struct{} // closed when Close has decided
}

type gateKey struct{}

// WithGate returns a context for a runner or a subscription's member, whose work then passes the gate.
func WithGate(ctx context.Context, g *Gate) context.Context {
	return context.WithValue(ctx, gateKey{}, g)
}

// GateOf returns the gate of WithGate, or nil.
func GateOf(ctx context.Context) *Gate {
	g, _ := ctx.Value(gateKey{}).(*Gate)
	return g
}

// Enter waits while the gate is holding work back. It returns false if the gate is closed.
// Otherwise the caller must call Leave when its work has ended.
func (g *Gate) Enter() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.decided != nil {
		decided := g.decided
		g.mu.Unlock()
		<-decided
		g.mu.Lock()
	}
	if !g.closed {
		g.running++
	}
	return !g.closed
}

// Join counts work that has already begun, and never waits. The caller must call Leave when the work has ended.
func (g *Gate) Join() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running++
}

// Leave ends the work that Enter or Join has counted.
func (g *Gate) Leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running--
	if g.running == 0 {
		g.wakeLocked()
	}
}

// Pin keeps an open gate open for pinTime. Call it for work that cannot be handed to another host,
// because more work of that kind is likely to follow.
func (g *Gate) Pin() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.pinnedUntil = time.Now().Add(pinTime)
	g.wakeLocked()
}

func (g *Gate) wakeLocked() {
	if g.wake != nil {
		close(g.wake)
		g.wake = nil
	}
}

// Close holds new work back for at most limit. If the running work ends in that time, Close calls stop
// and closes the gate for good. Otherwise the new work begins. Calls of Close must not overlap.
func (g *Gate) Close(limit time.Duration, stop func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.running > 0 && limit > 0 && !g.isPinnedLocked() {
		wake := make(chan struct{})
		g.wake, g.decided = wake, make(chan struct{})
		g.mu.Unlock()
		select {
		case <-wake:
		case <-time.After(limit):
		}
		g.mu.Lock()
		close(g.decided)
		g.wake, g.decided = nil, nil
	}
	if g.running == 0 && !g.isPinnedLocked() {
		g.closed = true
		stop()
	}
}

func (g *Gate) isPinnedLocked() bool { return time.Now().Before(g.pinnedUntil) }

// IsClosed reports whether the worker is moving to another host. A nil Gate is open.
func (g *Gate) IsClosed() bool {
	if g == nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closed
}
