package attempt

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// limited returns the context for the step function, with the step's timeouts. When a timeout expires, the
// attempt fails even if the function does not return.
func (a *attempt) limited() (context.Context, func()) {
	o := &a.Call.Options
	if o.StartToClose <= 0 && o.ScheduleToClose <= 0 && o.Heartbeat <= 0 {
		return a.ctx, func() {}
	}
	var releases []func()
	ctx := a.ctx
	limit := func(d time.Duration, which string) {
		limited, cancel := context.WithTimeoutCause(ctx, d-a.age, run.TimeoutError(which))
		ctx, releases = limited, append(releases, cancel)
	}
	if o.StartToClose > 0 {
		limit(o.StartToClose, machine.TimeoutStartToClose)
	}
	if o.ScheduleToClose > 0 {
		limit(a.Asked.Add(o.ScheduleToClose).Sub(a.began), machine.TimeoutScheduleToClose)
	}
	if o.Heartbeat > 0 {
		silent, cancel := context.WithCancelCause(ctx)
		timer := time.AfterFunc(o.Heartbeat, func() { cancel(run.TimeoutError(machine.TimeoutHeartbeat)) })
		a.mu.Lock()
		a.beat = timer
		a.mu.Unlock()
		if limit := a.cutOffLimit(); limit > 0 {
			go a.stopIfCutOff(silent, limit, cancel)
		}
		ctx, releases = silent, append(releases, func() { timer.Stop(); cancel(nil) })
	}
	stop := context.AfterFunc(ctx, func() {
		if cause := context.Cause(ctx); errors.As(cause, new(run.TimeoutError)) {
			a.report(nil, cause)
			a.abandon(stopTime)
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
const minCutOff = 3 * run.AliveEvery

// cutOffLimit returns how long the attempt may run while its worker is cut off; 0: without a limit.
func (a *attempt) cutOffLimit() time.Duration {
	if a.Call.Options.Heartbeat <= 0 {
		return 0
	}
	return max(minCutOff, a.Call.Options.Heartbeat)
}

// stopIfCutOff ends the attempt with a heartbeat timeout if the leader is silent for too long. It returns when ctx ends.
func (a *attempt) stopIfCutOff(ctx context.Context, limit time.Duration, stop context.CancelCauseFunc) {
	for a.worker.Session.Silence() < limit {
		if timing.Sleep(ctx, limit-a.worker.Session.Silence()) != nil {
			return
		}
	}
	a.worker.Log.Logger.Warn("step is told to stop, because its worker does not reach the cluster", "run", a.run.ID, "step", a.Call.Name, "for", limit)
	stop(run.TimeoutError(machine.TimeoutHeartbeat))
}
