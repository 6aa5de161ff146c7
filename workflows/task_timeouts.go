package workflows

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/run"
)

// The names of a step's timeouts, as they appear in the details of an ErrorTimeout.
const (
	timeoutScheduleToStart = "schedule_to_start"
	timeoutStartToClose    = "start_to_close"
	timeoutScheduleToClose = "schedule_to_close"
	timeoutHeartbeat       = "heartbeat"
)

// limited returns the context for the step function, with the step's timeouts. When a timeout expires, the
// attempt fails even if the function does not return.
func (t *task) limited() (context.Context, func()) {
	o := &t.step.options
	if o.StartToClose <= 0 && o.ScheduleToClose <= 0 && o.Heartbeat <= 0 {
		return t.ctx, func() {}
	}
	var releases []func()
	ctx := t.ctx
	limit := func(d time.Duration, which string) {
		limited, cancel := context.WithTimeoutCause(ctx, d-t.age, run.TimeoutError(which))
		ctx, releases = limited, append(releases, cancel)
	}
	if o.StartToClose > 0 {
		limit(o.StartToClose, timeoutStartToClose)
	}
	if o.ScheduleToClose > 0 {
		limit(t.asked.Add(o.ScheduleToClose).Sub(t.began), timeoutScheduleToClose)
	}
	if o.Heartbeat > 0 {
		silent, cancel := context.WithCancelCause(ctx)
		timer := time.AfterFunc(o.Heartbeat, func() { cancel(run.TimeoutError(timeoutHeartbeat)) })
		t.mu.Lock()
		t.beat = timer
		t.mu.Unlock()
		if limit := t.cutOffLimit(); limit > 0 {
			go t.stopIfCutOff(silent, limit, cancel)
		}
		ctx, releases = silent, append(releases, func() { timer.Stop(); cancel(nil) })
	}
	stop := context.AfterFunc(ctx, func() {
		if cause := context.Cause(ctx); errors.As(cause, new(run.TimeoutError)) {
			t.report(nil, cause)
			t.abandon(stopTime)
		}
	})
	return ctx, func() {
		stop()
		for _, release := range releases {
			release()
		}
	}
}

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
func (c *contact) heard(s run.Session) {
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
	if t.step.options.Heartbeat <= 0 {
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
	stop(run.TimeoutError(timeoutHeartbeat))
}
