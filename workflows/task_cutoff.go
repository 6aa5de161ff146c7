package workflows

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/timing"
)

// The leader gives the runs of a worker that it does not hear to other workers. So a step with a heartbeat timeout is
// told to stop if its worker has not heard the leader for that time. Otherwise two attempts would run side by side.

// minCutOff outlasts an election, and the interval between two keep-alive messages.
const minCutOff = 3 * aliveEvery

// contact tracks when a worker has last heard the leader.
type contact struct {
	mu   sync.Mutex
	last time.Time
	near bool // the worker has a session that needs no keep-alive messages; see nearby
}

// heard notes that a message has arrived in a session.
func (c *contact) heard(s Session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = time.Now()
	_, c.near = s.(nearby)
}

func (c *contact) silence() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.near {
		return 0
	}
	return time.Since(c.last)
}

// cutOffLimit returns how long the attempt may run while its worker is cut off; 0: without a limit.
func (t *task) cutOffLimit() time.Duration {
	if t.step.options.Heartbeat <= 0 || defaults.Of(t.ctx) < defaults.V07 {
		return 0
	}
	return max(minCutOff, t.step.options.Heartbeat)
}

// stopIfCutOff ends the attempt with a heartbeat timeout if the leader is silent for too long. It returns when ctx ends.
func (t *task) stopIfCutOff(ctx context.Context, limit time.Duration, stop context.CancelCauseFunc) {
	h := t.r.h
	for h.contact.silence() < limit {
		if timing.Sleep(ctx, limit-h.contact.silence()) != nil {
			return
		}
	}
	h.cfg.Logger.Warn("step is told to stop, because its worker does not reach the cluster", "run", t.r.run.ID, "step", t.step.name, "for", limit)
	stop(timeoutError(timeoutHeartbeat))
}
