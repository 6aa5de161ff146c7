package attempt

import (
	"context"
	"encoding/json"
	"time"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
	"github.com/edri-io/edri/workflows/internal/machine"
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
)

// Heartbeat implements workflows.Heartbeat.
func Heartbeat(ctx context.Context, details any) error {
	t := attemptOf(ctx)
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

// HeartbeatDetails implements workflows.HeartbeatDetails.
func HeartbeatDetails[T any](ctx context.Context) (details T, ok bool) {
	t := attemptOf(ctx)
	if t.Before == nil {
		return details, false
	}
	if err := machine.Decode(t.Before, &details); err != nil {
		t.worker.Log.Warn(warnings.HeartbeatDetailsLost, "details of a heartbeat are not of the type", "run", t.run.ID, "step", t.Call.Name, "error", err)
		return *new(T), false
	}
	return details, true
}

// alive restarts the heartbeat timeout.
func (t *attempt) alive() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.beat != nil && t.beat.Stop() { // Stop fails if the timeout has already expired
		t.beat.Reset(t.Call.Options.Heartbeat)
	}
}

// setDetails stores a heartbeat's details, and sets a timer that records the latest details. An at-most-once step needs
// no timer, because it has no next attempt that could read them.
func (t *attempt) setDetails(details json.RawMessage) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.due == nil && !t.Call.Once() && string(details) != string(t.details) {
		t.pace = max(heartbeatPace, t.pace+t.pace/heartbeatPart)
		t.due = time.AfterFunc(t.pace, func() {
			t.set.post(func() {
				if t.set.bySeq[t.Seq] == t {
					t.recordHeartbeat()
				}
			})
		})
	}
	t.details = details
}

// lastDetails returns the latest progress details that the step has passed to Heartbeat, or nil.
func (t *attempt) lastDetails() json.RawMessage {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.details
}

// recordHeartbeat queues any unrecorded heartbeat details for the run's next commit.
func (t *attempt) recordHeartbeat() {
	t.mu.Lock()
	due := t.due
	t.due = nil
	t.mu.Unlock()
	if due == nil {
		return
	}
	due.Stop()
	t.set.owner.Driver().AddHeartbeat(&machine.Result{
		Seq: t.Seq, Attempt: t.Attempt, Began: t.began, Ended: t.worker.Clock.Now(), Heartbeat: t.lastDetails(), GoesOn: true,
	})
}

// stopHeartbeats stops the timer that records heartbeat details. It leaves t.due set, so that
// recordHeartbeat can still record the details.
func (t *attempt) stopHeartbeats() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.due != nil {
		t.due.Stop()
	}
}
