package host

import (
	"slices"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/worker/foreign"
)

const (
	// holdTime is how long new work may wait for the running work to end, so that the worker can move.
	holdTime = time.Second
	// The pause between two holds grows, because each hold delays a worker whose steps are long.
	firstHoldPause   = 10 * time.Second
	longestHoldPause = 10 * time.Minute
)

// serveMoves answers the SDK's requests to move to another host (ADR 124). A move is a graceful stop that
// begins when no step or handler is running, so it interrupts nothing.
func (c *conn) serveMoves() {
	if slices.ContainsFunc(c.hello.Subscriptions, func(s foreign.Subscription) bool { return s.Tunnels > 0 }) {
		return // a tunnel can outlast its delivery, so the gate does not see it
	}
	pauses := timing.Backoff{First: firstHoldPause, Max: longestHoldPause}
	var nextHold time.Time
	for {
		select {
		case <-c.stopping.Done():
			return
		case <-c.wantsMove:
		}
		switch {
		case c.leaving.Load() || c.mayHaveUnclaimed():
		case time.Now().Before(nextHold):
			c.gate.Close(0, c.stop)
		default:
			c.gate.Close(holdTime, c.stop)
			nextHold = time.Now().Add(pauses.Next())
		}
	}
}

// mayHaveUnclaimed reports whether the SDK may be running attempts from another host that have not passed the gate.
func (c *conn) mayHaveUnclaimed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.takesHeld || len(c.held) > 0 || c.unclaimed > 0
}
