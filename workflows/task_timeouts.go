package workflows

import (
	"context"
	"errors"
	"time"
)

// The names of a step's timeouts, as they appear in the details of an ErrorTimeout.
const (
	timeoutScheduleToStart = "schedule_to_start"
	timeoutStartToClose    = "start_to_close"
	timeoutScheduleToClose = "schedule_to_close"
	timeoutHeartbeat       = "heartbeat"
)

// timeoutError is the cause of a context that has timed out. Its value is the name of the timeout.
type timeoutError string

func (e timeoutError) Error() string { return "timeout: " + string(e) }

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
		limited, cancel := context.WithTimeoutCause(ctx, d-t.age, timeoutError(which))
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
		timer := time.AfterFunc(o.Heartbeat, func() { cancel(timeoutError(timeoutHeartbeat)) })
		t.mu.Lock()
		t.beat = timer
		t.mu.Unlock()
		if limit := t.cutOffLimit(); limit > 0 {
			go t.stopIfCutOff(silent, limit, cancel)
		}
		ctx, releases = silent, append(releases, func() { timer.Stop(); cancel(nil) })
	}
	stop := context.AfterFunc(ctx, func() {
		if cause := context.Cause(ctx); errors.As(cause, new(timeoutError)) {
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
