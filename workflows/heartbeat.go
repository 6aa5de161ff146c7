package workflows

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

const (
	// maxHeartbeat limits the size of a heartbeat's details, because a history may store them many times.
	maxHeartbeat = 64 << 10
	// maxHeartbeatNesting leaves room for the record and the errors that enclose the details; see maxResultNesting.
	maxHeartbeatNesting = 490
	// heartbeatPace is how long the worker waits before it first records the progress details of an attempt's
	// heartbeats. The wait grows by 1/heartbeatPart with each record. An attempt makes about 100 records in its
	// first hour, and 260 in its first day.
	//
	// So a crash loses the progress of ten seconds plus a fiftieth of the attempt's running time.
	heartbeatPace = 10 * time.Second
	heartbeatPart = 50
	// maxHeartbeatEvents is the history length from which heartbeats are no longer recorded. A history can have
	// 50,000 events, and the remainder is reserved for the code's operations.
	maxHeartbeatEvents = 10_000
)

// Heartbeat reports that a step is alive. Call it more often than StepOptions.Heartbeat. The second argument
// (details) describes the step's progress; nil keeps the previous details. The next attempt reads them with
// HeartbeatDetails, and the error of a heartbeat timeout includes them.
//
// Heartbeat returns an *Error if JSON cannot hold all of the details or they nest too deeply (ErrorInvalid), or if they
// exceed 64 KiB (ErrorTooLarge). The previous details are then kept, and the heartbeat still counts.
func Heartbeat(ctx context.Context, details any) error {
	t := taskOf(ctx)
	t.alive()
	if details == nil {
		return nil
	}
	data, err := run.EncodeWithin("details of a heartbeat", details, maxHeartbeat)
	if err != nil || data == nil {
		return err
	}
	if err := t.checkSent("details of a heartbeat", details, lossless.OwnType); err != nil {
		return err
	}
	if depth := jsonvalue.Nesting(data); depth > maxHeartbeatNesting {
		return run.Invalid("details of a heartbeat: arrays and objects nest %d levels deep, and the limit is %d", depth, maxHeartbeatNesting)
	}
	t.setDetails(data)
	return nil
}

// HeartbeatDetails returns the last details that earlier attempts of a step gave to Heartbeat, so that this attempt can
// continue from there. The earlier attempts may have done more than the details say. ok is false if no details are
// known, or they cannot be decoded into a T: then the step must start from the beginning.
//
// The details are up to date if the attempt failed, timed out, or returned when its worker was
// stopped. If the worker was lost, only recorded details are known. They may be behind by ten
// seconds plus a fiftieth of the attempt's running time.
func HeartbeatDetails[T any](ctx context.Context) (details T, ok bool) {
	t := taskOf(ctx)
	if t.before == nil {
		return details, false
	}
	if err := decode(t.before, &details); err != nil {
		t.r.h.cfg.reporter().Warn(warnings.HeartbeatDetailsLost, "details of a heartbeat are not of the type", "run", t.r.run.ID, "step", t.step.name, "error", err)
		return *new(T), false
	}
	return details, true
}

// alive restarts the heartbeat timeout.
func (t *task) alive() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.beat != nil && t.beat.Stop() { // Stop fails if the timeout has already expired
		t.beat.Reset(t.step.options.Heartbeat)
	}
}

// setDetails stores a heartbeat's details, and sets a timer that records the latest details. An at-most-once step needs
// no timer, because it has no next attempt that could read them.
func (t *task) setDetails(details json.RawMessage) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.due == nil && !t.step.once() && string(details) != string(t.details) {
		t.pace = max(heartbeatPace, t.pace+t.pace/heartbeatPart)
		t.due = time.AfterFunc(t.pace, func() {
			t.r.post(func() {
				if t.r.tasks[t.seq] == t {
					t.recordHeartbeat()
				}
			})
		})
	}
	t.details = details
}

// lastDetails returns the latest progress details that the step has passed to Heartbeat, or nil.
func (t *task) lastDetails() json.RawMessage {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.details
}

// recordHeartbeat queues any unrecorded heartbeat details for the run's next commit. They replace an
// earlier heartbeat of the same step that is still queued.
func (t *task) recordHeartbeat() {
	t.mu.Lock()
	due := t.due
	t.due = nil
	t.mu.Unlock()
	if due == nil {
		return
	}
	due.Stop()
	r := t.r
	r.results = slices.DeleteFunc(r.results, func(res *result) bool { return res.goesOn && res.suspect == "" && res.seq == t.seq })
	r.results = append(r.results, &result{
		seq: t.seq, attempt: t.attempt, began: t.began, ended: t.r.h.clock.Now(), heartbeat: t.lastDetails(), goesOn: true,
	})
}

// stopHeartbeats stops the timer that records heartbeat details. It leaves t.due set, so that
// recordHeartbeat can still record the details.
func (t *task) stopHeartbeats() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.due != nil {
		t.due.Stop()
	}
}
